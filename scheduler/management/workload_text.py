"""The workloads section of `explain` and `simulate`."""

from typing import Any

from scheduler.engine.formatting import count, strip_controls
from scheduler.reports.text import section


def describe_workload(report: dict[str, Any]) -> list[str]:
    counts = [f"{report['scheduled']:,} of {count(report['desired'], 'replica')} scheduled"]
    counts += [
        f"{report[key]:,} {label}"
        for key, label in (("unknown", "unknown"), ("pending", "Pending"), ("not_created", "not created"))
        if report.get(key)
    ]
    lines = [f"{report['kind']} {report['namespace']}/{report['name']}: {', '.join(counts)}"]
    if report["reported"]:
        lines.append(f"  Reported by the cluster: {strip_controls(report['reported'])}")
    elif report["reason"]:
        lines.append(f"  Not created: {report['reason']}")
    elif "note" in report:
        lines.append(f"  {strip_controls(report['note'])}")
    elif report["not_created"]:
        lines.append("  The missing replicas were not simulated, and may or may not fit.")
    return lines


def format_workloads(reports: list[dict[str, Any]]) -> list[str]:
    return section("Workloads", [f"  {line}" for report in reports for line in describe_workload(report)])

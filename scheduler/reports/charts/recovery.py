"""Lays out the timeline of an outage: how many of the lost pods have no replacement yet."""

from collections.abc import Sequence

from scheduler.engine.clock import SECOND_US
from scheduler.engine.formatting import age, count
from scheduler.reports.charts.chart import LINE, Box, Chart, Label
from scheduler.reports.tables import Table
from scheduler.what_if.result import Recovery, Replacements

_LEFT, _HEIGHT, _PIN = 10, 130, 4
_TICK_SECONDS = (15, 30, 60, 120, 300, 600, 1_800, 3_600, 7_200, 21_600, 86_400, 604_800)


def list_milestones(recovery: Recovery) -> list[tuple[int, str, str]]:
    """Return the seconds at which each stage of the outage ends, its times as text, and what happens."""
    stages: list[tuple[Sequence[int], str]] = [((recovery.detected,), "The nodes are marked NotReady")]
    if recovery.evicted:
        stages.append((recovery.evicted, "Pods are evicted as their tolerations end"))
    for is_new, place in ((False, "existing nodes"), (True, "new nodes")):
        if group := [moment for moment in recovery.replacements if moment.on_new_nodes == is_new]:
            pods = count(sum(moment.pods for moment in group), "pod is", "pods are")
            stages.append(((group[0].seconds, group[-1].seconds), f"{pods} replaced on {place}"))
    milestones = [(times[-1], " to ".join(dict.fromkeys(map(_format, times))), text) for times, text in stages]
    return sorted(milestones, key=lambda milestone: milestone[0])


def build_timeline(recovery: Recovery) -> Chart:
    """Return the chart, whose numbers refer to `list_milestones`. At least one pod must be lost."""
    milestones, base = list_milestones(recovery), LINE + _HEIGHT
    end = max(milestones[-1][0] * 1.15, 120)

    def get_x(seconds: float) -> float:
        return _LEFT + (100 - _LEFT) * seconds / end

    never = recovery.lost - recovery.unknown - sum(moment.pods for moment in recovery.replacements)
    on_new = [moment for moment in recovery.replacements if moment.on_new_nodes]
    late = sum(moment.pods for moment in on_new)
    layers: list[tuple[str, str, int, Sequence[Replacements]]] = [
        ("bar-2", "replaced on existing nodes", recovery.lost, recovery.replacements),
        ("ok-mark", "replaced on new nodes", never + recovery.unknown + late, on_new),
        ("warn-line", "unknown", never + recovery.unknown, ()),
        ("no-mark", "not replaced", never, ()),
    ]
    chart = Chart(base + LINE, _build_table(recovery))
    for (colour, meaning, pods, moments), below in zip(layers, [*(layer[2] for layer in layers[1:]), 0], strict=True):
        if pods > below:
            corners = [(0, 0), *_list_steps(pods, moments, end), (end, 0)]
            chart.add_area([(get_x(at), base - _HEIGHT * left / recovery.lost) for at, left in corners], colour)
            chart.legend.append((colour, f"{pods - below:,} {meaning}"))
    lines = [Box(get_x(seconds), LINE - 4, 0.25, _HEIGHT + 4, "ink-3") for seconds, _, _ in milestones]
    chart.add_bars([*lines, Box(_LEFT, base, 100 - _LEFT, 1, "ink-3")])
    pin = 0.0
    for number, line in enumerate(lines, 1):
        pin = max(line.x - _PIN / 2, pin + _PIN * 0.75)  # stages that end together get their numbers side by side
        chart.labels.append(Label("", pin, _PIN, LINE / 2, "middle", str(number)))
    step = next((step for step in _TICK_SECONDS if end / step <= 6), _TICK_SECONDS[-1])
    ticks = (seconds for seconds in range(0, int(end), step) if get_x(seconds) < 95)
    chart.labels += [Label(_format(seconds), get_x(seconds) - 7, 14, base + LINE / 2, "middle") for seconds in ticks]
    chart.labels += [
        Label(f"{recovery.lost:,}", -4, _LEFT + 3, LINE + 4, "end"),
        Label("0", 0, _LEFT - 1, base - 6, "end"),
    ]
    return chart


def _list_steps(pods: int, moments: Sequence[Replacements], end: float) -> list[tuple[float, int]]:
    corners: list[tuple[float, int]] = [(0, pods)]
    for moment in sorted(moments, key=lambda moment: moment.seconds):
        corners += [(moment.seconds, pods), (moment.seconds, pods - moment.pods)]
        pods -= moment.pods
    return [*corners, (end, pods)]


def _build_table(recovery: Recovery) -> Table:
    missing = dict(_list_steps(recovery.lost, recovery.replacements, 0)[:-1])
    rows = [[_format(int(seconds)), f"{pods:,}"] for seconds, pods in missing.items()]
    return Table("Recovery", ("Time", "Pods without a replacement"), rows, (1,))


def _format(seconds: int) -> str:
    return age(seconds * SECOND_US)

"""Check what-if jobs on a real broker and a plain `podium worker`: steps, a killed process, turns and cancelling.

    python -m scripts.check_what_if_jobs

Everything runs in a temporary directory. It reads /proc, so it needs Linux.
"""

import os
import signal
import subprocess
from pathlib import Path

from scripts.busy_cluster import build_cluster
from scripts.support.processes import wait_until
from scripts.support.temporary import temporary_site


def find_what_if_processes(worker: int) -> list[int]:
    children = [
        int(pid) for path in Path(f"/proc/{worker}/task").glob("*/children") for pid in path.read_text().split()
    ]
    return [pid for pid in children if b"--serve-what-if" in Path(f"/proc/{pid}/cmdline").read_bytes()]


def check_jobs(worker: int) -> None:
    from scheduler import execution, services
    from scheduler.services.analyses import what_if
    from tests.what_if.manifests import ZONE, pod, zoned_nodes

    large = services.cluster_create("large", build_cluster(300, 50))
    small = services.cluster_create("small", [*zoned_nodes(), *(pod(f"p{number}", cpu="10m") for number in range(20))])
    question = what_if.parse_question({"kind": "outage", "each": ZONE})
    assert not find_what_if_processes(worker)

    job = what_if.start_job(large, question)
    wait_until(lambda: job.tasks.filter(state="running").exists())
    (process,) = find_what_if_processes(worker)
    for number in range(1, 11):
        services.cycle_step(small.pk)
        report = execution.load_report(small.pk, number)
        assert report is not None
        assert (report["executor"], report["note"]) == ("celery", ""), report
    assert not what_if.get_job(large, job.pk).is_finished
    print(f"10 steps were scored by the worker while a job ran at niceness {os.getpriority(os.PRIO_PROCESS, process)}.")

    wait_until(lambda: job.tasks.filter(state="running").exists())
    os.kill(process, signal.SIGKILL)
    seconds = wait_until(lambda: what_if.list_jobs(large).get(pk=job.pk).is_finished)  # without restarting it from here
    job.refresh_from_db()
    attempts = sorted(job.tasks.filter(seed=0).values_list("attempt", flat=True))
    assert (job.verdict, attempts) == ("ok", [1, 1, 2]), (job.state, job.error, attempts)
    print(f"The killed task was retried, and the job ended {seconds:.0f} s after the kill.")

    job = what_if.start_job(large, what_if.parse_question({"kind": "outage", "each": ZONE, "seeds": 50}))
    wait_until(lambda: job.tasks.filter(state="running").exists())
    short = what_if.start_job(small, what_if.parse_question({"kind": "scale-down"}))
    seconds = wait_until(lambda: what_if.get_job(small, short.pk).is_finished)
    assert job.tasks.filter(state="done").count() <= 2
    print(f"A small job behind a large one ended within {seconds:.1f} s.")

    what_if.cancel_job(job)
    following = what_if.start_job(small, what_if.parse_question({"kind": "scale-down"}))
    seconds = wait_until(lambda: what_if.get_job(small, following.pk).is_finished)
    assert (job.state, what_if.get_job(small, following.pk).verdict) == ("cancelled", "ok")
    print(f"After a cancel, the next job ended within {seconds:.1f} s.")


def main() -> None:
    with temporary_site():
        from django.conf import settings

        from config.installation import build_command
        from scheduler.execution.presence import alive
        from scheduler.management.embedded import embedded_socket, server_command
        from scripts.support.redis_server import wait_for_redis

        with subprocess.Popen(server_command(embedded_socket())) as redis:
            try:
                assert not wait_for_redis(settings.REDIS_URL, 10)
                with subprocess.Popen(build_command("worker")) as worker:
                    try:
                        wait_until(lambda: alive("what-if"))
                        check_jobs(worker.pid)
                        children = find_what_if_processes(worker.pid)
                    finally:
                        worker.terminate()
                assert not any(Path(f"/proc/{pid}").exists() for pid in children)
                print("The what-if process ended with its worker.")
            finally:
                redis.terminate()


if __name__ == "__main__":
    main()

#!/usr/bin/env python
"""Run schemathesis against the REST API of a temporary Podium on loopback.

    .venv/bin/python scripts/fuzz_api.py [--examples 50] [--seed 1]
    source scripts/postgres.sh && start_postgres && .venv/bin/python scripts/fuzz_api.py --postgres

The first pass aims every request at the demo cluster and one of its pods, so that it gets past the lookups. The second
leaves all parameters to schemathesis and adds its stateful tests. The exit code is 1 if a check fails.
"""

import argparse
import re
import subprocess
import sys
import tempfile
from pathlib import Path

if not __package__:  # run by its path
    sys.path[0] = str(Path(__file__).resolve().parents[1])

from scripts.check_backup import PODIUM, Installation
from scripts.support.processes import find_free_port, stop_on_sigterm

# Many requests that fit the schema are rightly refused: the schema cannot express what a valid manifest is.
EXCLUDED_CHECKS = "positive_data_acceptance"
AIMED = """
[parameters]
"path.cluster" = "demo"
"path.kind" = "Pod"
"path.namespace" = "ml"
"query.namespace" = "ml"
"path.name" = "pretrain"
"path.number" = 1
"""


@stop_on_sigterm()
def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--examples", type=int, default=50, help="for each operation and pass")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--postgres", action="store_true")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="podium-fuzz-") as name:
        directory, port = Path(name), find_free_port()
        site = Installation(directory / "fuzz", options.postgres)
        site.environment |= {"HOST": "127.0.0.1", "PORT": str(port)}
        site.run("demo")
        site.run("step", "demo", "-n", 3)
        site.run("createsuperuser", "--no-input", "--username", "fuzz", "--email", "fuzz@example.com")
        token = site.run("token", "create", "fuzz", "--name", "fuzz").decode().strip()
        command = [
            *("run", f"http://127.0.0.1:{port}/api/v1/openapi.json", "--wait-for-schema=60", "--continue-on-failure"),
            *(f"--header=Authorization: Bearer {token}", f"--exclude-checks={EXCLUDED_CHECKS}", "--max-redirects=0"),
            *(f"--max-examples={options.examples}", f"--seed={options.seed}", "--generation-database=none"),
        ]
        aimed = ["--phases=examples,coverage,fuzzing", "--exclude-operation-id-regex=^delete_"]
        failed = 0
        log = directory / "web.log"
        with log.open("w") as file, subprocess.Popen([*PODIUM, "web"], env=site.environment, stderr=file) as server:
            try:
                for configuration, more in ((AIMED, aimed), ("", [])):
                    (directory / "schemathesis.toml").write_text(configuration)
                    program = Path(sys.executable).with_name("schemathesis")
                    failed |= subprocess.run([program, *command, *more], cwd=directory, check=False).returncode
            finally:
                server.terminate()
        errors = [
            record for record in re.split(r"^(?=\d{4}-)", log.read_text(), flags=re.M) if " ERROR " in record[:40]
        ]
        print(*errors, f"{len(errors)} errors in the server log.", sep="\n")
    return int(bool(failed or errors))


if __name__ == "__main__":
    sys.exit(main())

"""README.md and the pages say the same as the product: its commands, its numbers, and links that lead somewhere."""

import re
from collections import Counter
from functools import cache
from pathlib import Path

import pytest

from scheduler.conformance.cases import cases_of, files_under
from scheduler.engine.queue.entry import ACTIVE, GATED
from scheduler.manifests.checks.kinds import KUBECTL
from scheduler.manifests.demo import demo_manifests
from scheduler.manifests.files.limits import DEFAULT, MIB
from scheduler.manifests.importing.reading import Reader
from scheduler.manifests.samples import BY_SLUG, SAMPLES
from tests.manifests.demo_simulation import a_simulation

ROOT = Path(__file__).parent.parent.parent
README = (ROOT / "README.md").read_text()
SOURCE_FOLDERS = ("config", "dashboard", "scheduler", "scripts", "static", "templates")
SOURCE_SUFFIXES = {".py", ".html", ".js", ".css", ".yaml", ".txt", ".tpl", ".sh"}
PAGES = [
    *ROOT.glob("*.md"),
    *(page for folder in ("docs", "tests", *SOURCE_FOLDERS) for page in (ROOT / folder).rglob("*.md")),
]


def test_the_kubectl_line_stands_once_and_follows_the_table_of_kinds():
    lines = [(page.name, line.strip()) for page in PAGES for line in page.read_text().splitlines()]
    assert [line for line in lines if "kubectl get $(" in line[1]] == [("load.md", KUBECTL)]


def test_the_demo_holds_what_is_said_of_it():
    simulation = a_simulation()
    pending = [one for one in demo_manifests() if one["kind"] == "Pod" and "nodeName" not in one["spec"]]
    foreign = [one for one in pending if one["spec"].get("schedulerName", "default-scheduler") != "default-scheduler"]
    places = [simulation.queued(f"{one['metadata']['namespace']}/{one['metadata']['name']}") for one in pending]
    there = [one.place for one in places if one is not None]
    assert (len(pending), len(foreign), there.count(ACTIVE), there.count(GATED)) == (19, 1, 17, 1)
    told = BY_SLUG["demo"].text
    assert "18 pending pods show common scheduling problems: 17 in ActiveQ, 1 gated. One more uses another" in told
    nodes = [one["metadata"] for one in demo_manifests() if one["kind"] == "Node"]
    pools = {node["name"].split("-")[0] for node in nodes}
    zones = {node["labels"]["topology.kubernetes.io/zone"] for node in nodes}
    assert (len(pools), len(zones)) == (6, 3)
    assert told.startswith("Six node pools in three zones.")


def test_the_limit_of_yaml_is_told():
    assert f"{DEFAULT.yaml_bytes // MIB} MiB of YAML" in (ROOT / "docs/reference/limits.md").read_text()


def list_numbers(text):
    return set(re.findall(r"\d+(?:[.,]\d+)*", text))


def list_figures():
    return re.findall(r"^- (.*)", read_section("README.md", "How far to trust it"), re.MULTILINE)


def test_the_readme_stays_short():
    assert len(README.split()) <= 850
    assert len(list_figures()) <= 4


def test_every_figure_of_the_readme_stands_on_the_page_that_it_links_to():
    figures = list_figures()
    assert figures
    for figure in figures:
        (page,) = re.findall(r"\]\((docs/evidence/[^)#]+)", figure)
        assert list_numbers(figure)
        assert list_numbers(figure) - list_numbers((ROOT / page).read_text()) == set(), page


def test_a_headline_score_stands_once_in_the_evidence_and_the_readme_agrees():
    text = (ROOT / "docs/evidence/accuracy.md").read_text()
    scores = re.findall(r"\d+ of \d+", " ".join(list_figures()))
    assert scores
    assert [score for score in scores if len(re.findall(rf"\b{re.escape(score)}\b", text)) != 1] == []


@pytest.mark.slow
def test_the_documented_numbers_of_recordings_are_those_of_the_checkout():
    page, vectors = (ROOT / "docs/evidence/accuracy.md").read_text(), ROOT / "tests/vectors"
    cases = Counter(
        file.relative_to(vectors).parts[:2] for file in files_under(vectors) for case in cases_of(file) if case.run
    )
    assert f"All {cases.total():,} recorded results" in page
    scheduling = re.findall(r"^\| `[\w-]+` \| [\d,]+ \| (\d+) \|", page, re.MULTILINE)
    assert f"all {sum(map(int, scheduling)):,} recorded cases" in README
    for folder in {folder for folder, _ in cases}:
        assert f"| `{folder}` | {sum(number for key, number in cases.items() if key[0] == folder):,} |" in page
    documented = re.findall(r"^\| (1\.3[\d.]+) \| (\d+) \|", page, re.MULTILINE)
    assert documented == [(key[1], str(number)) for key, number in sorted(cases.items()) if key[0] == "versions"]


@cache
def read_prose(page):
    return re.sub(r"^ *```.*?^ *```", "", page.read_text(), flags=re.MULTILINE | re.DOTALL)


def is_broken(target, anchor):
    if not anchor or not target.exists():
        return not target.exists()
    headings = re.findall(r"^#+ (.*)", read_prose(target), re.MULTILINE)
    return anchor not in [re.sub(r"[^\w -]", "", heading).lower().replace(" ", "-") for heading in headings]


def list_links():
    return [
        (page, (page.parent / name).resolve() if name else page, anchor)
        for page in PAGES
        for name, anchor in re.findall(r"\]\(([^)#: ]*)(?:#([^)]+))?\)", read_prose(page))
    ]


def test_every_link_leads_to_a_file_and_its_heading():
    links = list_links()
    assert len(links) > 50
    assert [f"{page}: {target}#{anchor}" for page, target, anchor in links if is_broken(target, anchor)] == []


@pytest.mark.slow
def test_every_path_under_docs_that_a_source_file_or_page_names_exists():
    files = [file for folder in SOURCE_FOLDERS for file in (ROOT / folder).rglob("*") if file.suffix in SOURCE_SUFFIXES]
    files.remove(ROOT / "scheduler/engine/operators/table.yaml")  # it cites the docs of other projects
    named = [
        (file, path, anchor)
        for file in (*files, *PAGES, ROOT / "Dockerfile", ROOT / "pyproject.toml")
        for path, anchor in re.findall(r"(?<![\w/])(docs/[\w/-]+\.\w+)(?:#([\w-]+))?", file.read_text())
    ]
    assert any(file.suffix == ".py" for file, _, _ in named)
    assert [f"{file}: {path}#{anchor}" for file, path, anchor in named if is_broken(ROOT / path, anchor)] == []


def read_section(page, heading):
    return (ROOT / page).read_text().partition(f"\n## {heading}\n")[2].partition("\n## ")[0]


@pytest.mark.parametrize(
    ("page", "heading"),
    [
        ("README.md", "The code"),
        ("docs/develop/architecture.md", "One Step"),
        ("docs/develop/architecture.md", "One kubectl write"),
        ("docs/develop/extending.md", "Add a page"),
        ("docs/develop/extending.md", "Add a column to the board"),
    ],
)
def test_a_walk_through_the_code_names_files_that_exist(page, heading):
    paths = re.findall(r"`(\w+/[\w/.-]+)`", read_section(page, heading))
    assert len(paths) >= 3  # the column needs no more
    assert [path for path in paths if not (ROOT / path).exists()] == []


def test_each_upstream_name_is_in_the_code_that_the_table_gives():
    rows = re.findall(r"\| (.*) \| `(\S+)`: (.*) \|", read_section("docs/develop/architecture.md", "Upstream names"))
    assert len(rows) > 5
    for upstream, path, ours in rows:
        files = (ROOT / "scheduler/engine").glob(path if path.endswith(".py") else f"{path}*.py")
        words = set(re.findall(r"\w+", "".join(file.read_text() for file in files)))
        assert set(re.findall(r"\w+", upstream + ours)) <= words


def test_the_table_of_scripts_names_every_script():
    table = "\n".join(re.findall(r"^\|.*", (ROOT / "scripts/README.md").read_text(), re.MULTILINE))
    scripts = {path.name.removesuffix(".py") for path in (ROOT / "scripts").glob("[a-z]*")}
    scripts = {"measure_" if name.startswith("measure_") else name for name in scripts}
    assert scripts - set(re.findall(r"`([\w.]+)`", table)) == set()
    first_column = "".join(row.split("|")[1] for row in table.splitlines())
    assert set(re.findall(r"`([\w.]+)`", first_column)) <= scripts


def test_every_picture_is_shown():
    assert set((ROOT / "docs/img").resolve().iterdir()) <= {target for _, target, _ in list_links()}


@pytest.mark.sweep
@pytest.mark.parametrize("sample", [one for one in SAMPLES if one.file], ids=lambda one: one.slug)
def test_a_sample_holds_only_what_podium_knows(sample):
    reader = Reader()
    reader.read([sample.source])
    assert dict(reader.report.ignored) == {}

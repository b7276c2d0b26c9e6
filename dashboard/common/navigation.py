"""The groups of links in the navigation, and the pages that have the lanes."""

from dataclasses import dataclass
from typing import NamedTuple

from django.urls import reverse

from scheduler.models import Cluster


class Page(NamedTuple):
    """`name` is what a view passes to `show`."""

    name: str
    label: str
    icon: str


class Link(NamedTuple):
    page: Page
    url: str


@dataclass(frozen=True)
class Navigation:
    """`groups` are the tabs, and `settings` in the cluster's menu."""

    groups: list[list[Link]]
    settings: list[Link]
    current: str

    @property
    def is_in_settings(self) -> bool:
        return any(link.page.name == self.current for link in self.settings)

    @property
    def landing_page(self) -> str:
        """The route at which the cluster menu opens another cluster."""
        is_diagnosing = any(page.name == self.current for page in _DIAGNOSING)
        return "problems" if is_diagnosing else "board"


_SIMULATING = (
    Page("board", "Board", "board"),
    Page("queue", "Queue", "wait"),
    Page("uniteddeployments", "UnitedDeployments", "ud"),
    Page("profiles", "Profiles", "profile"),
)
_DIAGNOSING = (
    Page("problems", "Problems", "warn"),
    Page("pods", "Pods", "pod"),
    Page("nodes", "Nodes", "node"),
    Page("what-if", "What-if", "compare"),
)
_SETTINGS = (
    Page("scenario", "Scenario", "clock"),
    Page("branch", "Branch", "branch"),
    Page("export", "Export", "export"),
    Page("kubectl", "kubectl", "run"),
)
STEPPING_PAGES = frozenset({"board", "queue", "cycles", "uniteddeployments"})
"""The pages that are about the steps themselves, and have the lanes."""


def build_navigation(cluster: Cluster | None, at: int | None, current: str, *, may_import: bool) -> Navigation:
    def link(page: Page) -> Link:
        assert cluster is not None
        query = {"at": at} if at else {}
        if page.name == "uniteddeployments" and current != page.name:  # from its own pages, it leads to the list
            query["lone"] = 1
        return Link(page, reverse(page.name, args=(cluster.name,), query=query))

    imports = [Link(Page("import", "Import", "import"), reverse("import"))] * may_import
    learn = Link(Page("learn", "Learn", "learn"), reverse("learn"))
    moment = {"at": str(at)} if at else {}
    admin_url = reverse("admin:index", query={"cluster": cluster.name, **moment} if cluster else None)
    admin = Link(Page("admin", "Admin", "admin"), admin_url)
    if cluster is None:
        clusters = Link(Page("clusters", "Clusters", "board"), reverse("home"))
        return Navigation([[clusters, *imports, admin, learn]], [], current)
    groups = [list(map(link, _SIMULATING)), list(map(link, _DIAGNOSING)), [admin, learn]]
    return Navigation(groups, [*map(link, _SETTINGS), *imports], current)

"""Sphinx settings for `make docs`. The source directory is the repository, so links work as in a repository browser."""

import re
from pathlib import Path

from sphinx.application import Sphinx

project = html_title = "Podium"
extensions = ["myst_parser"]
root_doc = "docs/index"
include_patterns = ["README.md", "CHANGELOG.md", "CONTRIBUTING.md", "docs/**.md"]
exclude_patterns = [path.name for path in Path(__file__).parents[1].iterdir() if path.is_dir() and path.name != "docs"]
myst_heading_anchors = 6
highlight_language = "none"
smartquotes = False  # they would turn the hyphens of a flag into a dash

html_theme = "furo"
html_copy_source = html_show_copyright = html_show_sphinx = html_use_index = False
html_show_search_summary = False  # summaries are fetched, which browsers forbid under file://


def _add_navigation(app: Sphinx, name: str, source: list[str]) -> None:
    """Turn each section of the index into a section of the sidebar."""
    if name == root_doc:
        for section in source[0].split("\n## ")[1:]:
            entries = "".join(f"{title} <{page}>\n" for title, page in re.findall(r"\[(.+?)\]\((.+?)\.md\)", section))
            source[0] += f"\n```{{toctree}}\n:hidden:\n:caption: {section.splitlines()[0]}\n\n{entries}```\n"


def _link_other_pages(app: Sphinx, name: str, source: list[str]) -> None:
    """Offer the Markdown files in tests/ and scripts/ as downloads, because they are not pages of the site."""
    source[0] = re.sub(r"\]\(((?:\.\./)*(?:tests|scripts)/\S+?\.md)\)", r"](path:\1)", source[0])


def _unlink_folders(app: Sphinx, name: str, source: list[str]) -> None:
    """Keep only the text of a link to a folder of the source, which the site does not have."""
    source[0] = re.sub(r"\[(`[^`]+`)\]\([\w/]+/\)", r"\1", source[0])


def setup(app: Sphinx) -> None:
    app.connect("source-read", _add_navigation)
    app.connect("source-read", _link_other_pages)
    app.connect("source-read", _unlink_folders)

"""HTML `<time>` elements for ages and countdowns, which static/js/ages.js keeps in step with the page's clock."""

from django.utils.html import format_html
from django.utils.safestring import SafeString

from dashboard.common.formatting import SECOND_US, age


def render_age(now_us: int, since_us: int) -> SafeString:
    """Return a `<time>` element that shows the time elapsed since the virtual time `since_us`."""
    return format_html('<time data-since="{}">{}</time>', since_us, age(now_us - since_us))


def format_before_start(start_us: int, since_us: int, now_us: int | None = None) -> str:
    """Format how long `since_us` precedes the cluster's start time.

    Return "" if that is less than a second, or if it is outdated: `now_us` is a second or more after the start.
    """
    if now_us is not None and now_us - start_us >= SECOND_US:
        return ""
    return age(start_us - since_us) if start_us - since_us >= SECOND_US else ""


def render_countdown(now_us: int, at_us: int) -> SafeString:
    """Return a `<time>` element that counts down to the virtual time `at_us`."""
    return format_html('<time data-until="{}">{}</time>', at_us, age(at_us - now_us))

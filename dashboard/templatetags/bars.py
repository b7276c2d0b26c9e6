"""Draws a node as the board does, on a page that the server renders."""

import json
from html import escape

from django import template
from django.utils.html import format_html
from django.utils.safestring import SafeString

from dashboard.cycles.rows.schemas import BarPod, PodBar
from scheduler.engine.formatting import count

register = template.Library()


@register.simple_tag
def node_bar(
    bar: PodBar, incoming: BarPod | None = None, is_placed: bool = False, owner: str = "", shows_priority: bool = False
) -> SafeString:
    """Write a bar that fills the width of its parent: `{% load bars %}{% node_bar bar %}`.

    With `info`, a NodeInfo of `state.cluster`, and the functions of dashboard/cycles/rows/bars.py:

        bar = build_pod_bar(info, pair_resources(), load_owner_styles(cluster.pk, state))

    Without a stored cluster, the styles are `OwnerStyles()`. `incoming`, from `present_pod`, is drawn where it
    would sit, or does if `is_placed`. The pods of `owner` are marked.
    """
    options = {"incoming": incoming, "isPlaced": is_placed, "owner": owner, "showsPriority": shows_priority}
    encoded = json.dumps(
        {"bar": bar} | {name: value for name, value in options.items() if value}, separators=(",", ":")
    )
    attribute = SafeString(escape(encoded, quote=False).replace("'", "&#39;"))  # `&quot;` would double its size
    pods = count(sum(pod["state"] != "nominated" for pod in bar["pods"]), "pod")
    return format_html(
        """<node-bar role="img" aria-label="{}: {}" data-bar='{}'></node-bar>""", pods, bar["usage"], attribute
    )

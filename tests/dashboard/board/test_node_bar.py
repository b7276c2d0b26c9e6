"""The tag that draws a node's bar on a page that the server renders."""

import json
from html.parser import HTMLParser

from django.template import Context, Template


def render_attributes(source, **context):
    elements = []
    parser = HTMLParser()
    parser.handle_starttag = lambda tag, attributes: elements.append(dict(attributes))
    parser.feed(Template("{% load bars %}" + source).render(Context(context)))
    [attributes] = elements
    return attributes


def test_a_bar_carries_its_pods_as_text_and_counts_those_on_the_node():
    pods = [{"key": "a/'><b>&amp;\"", "state": ""}, {"key": "a/waiting", "state": "nominated"}]
    bar = {"allocatable": [4000, 8], "usage": "1 of 4 cpu", "pods": pods}
    attributes = render_attributes('{% node_bar bar owner="a/web" %}', bar=bar)
    assert attributes["aria-label"] == "1 pod: 1 of 4 cpu"
    assert json.loads(attributes["data-bar"]) == {"bar": bar, "owner": "a/web"}

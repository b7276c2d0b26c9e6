"""The short names of score plugins, which the heatmap's headings and the sentences about it share."""

from scheduler.engine import plugins as known
from scheduler.engine.versions import CLASSIC_VERSIONS, get_behavior

_SHORT = {
    "TaintToleration": "TaintTol",
    "NodeAffinity": "NodeAff",
    "NodeResourcesFit": "Fit",
    "NodeResourcesBalancedAllocation": "Balanced",
    "ImageLocality": "Image",
    "PodTopologySpread": "Spread",
    "InterPodAffinity": "PodAff",
    "VolumeBinding": "VolBind",
}
_WORDS = {
    "TaintToleration": "taint toleration",
    "NodeAffinity": "node affinity",
    "NodeResourcesFit": "resource fit",
    "NodeResourcesBalancedAllocation": "balance",
    "BalancedResourceAllocation": "balance",
    "ImageLocality": "image",
    "PodTopologySpread": "topology spread",
    "InterPodAffinity": "pod affinity",
    "VolumeBinding": "volume binding",
    "DynamicResources": "devices",
    "SelectorSpread": "selector spread",
    "LeastRequested": "least requested",
    "MostRequested": "most requested",
    "NodePreferAvoidPods": "avoid pods",
}


def abbreviate_plugin(algorithm: str) -> str:
    """Return a plugin's abbreviated name for narrow columns, or its full name if it has no abbreviation."""
    plugin = known.registry().get(algorithm) or known.get_registry(get_behavior(CLASSIC_VERSIONS[0])).get(algorithm)
    return _SHORT.get(algorithm) or (plugin.short if plugin else "") or algorithm


def describe_plugin(algorithm: str) -> str:
    """Return a built-in score plugin's name in lower-case words, such as "resource fit". Others keep their names."""
    return _WORDS.get(algorithm.removesuffix("Priority"), algorithm)

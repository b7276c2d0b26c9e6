"""Gives the pods of a stored cluster the colours of their subsets."""

from dashboard.common.colours import OwnerStyles
from dashboard.common.subset_colours import find_subset_styles
from scheduler import store
from scheduler.engine.state.state import SimulationState
from scheduler.store.cache import LRUCache

_styles: LRUCache[tuple[store.Identity, int], OwnerStyles] = LRUCache(8)


def load_owner_styles(cluster_id: int, state: SimulationState) -> OwnerStyles:
    """Return the styles that all pages give to the pod owners in a state of this cluster."""

    def build() -> OwnerStyles:
        styles = OwnerStyles()
        styles.pin(find_subset_styles(state))
        return styles

    return _styles.get_or_create((store.get_identity(cluster_id), state.seq), build)

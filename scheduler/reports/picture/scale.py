"""The sizes against which a cluster's nodes are drawn."""

from typing import NamedTuple

import numpy as np
from numpy.typing import ArrayLike

_MOST_MEDIANS = 3  # a larger node would shrink all others to slivers


class Scale(NamedTuple):
    """`largest` is the largest amount that is drawn to scale."""

    median: float
    largest: int

    def is_exceeded_by(self, amount: int) -> bool:
        return 0 < _MOST_MEDIANS * self.median < amount


def find_scale(amounts: ArrayLike) -> Scale:
    """Return the scale for what each node offers of one resource. Nodes without it do not count."""
    offered = np.asarray(amounts)
    offered = offered[offered > 0]
    if not len(offered):
        return Scale(0, 0)
    median = float(np.median(offered))
    return Scale(median, int(offered[offered <= _MOST_MEDIANS * median].max()))

"""Gets cluster-autoscaler's status by name. It is the only ConfigMap that a read of a cluster requests."""

import time
from http import HTTPStatus
from typing import NamedTuple

import msgspec

from scheduler.engine.clock import SECOND_US
from scheduler.engine.errors import Invalid, Refused
from scheduler.engine.notices import UNREAD_AUTOSCALER_STATUS, Notice
from scheduler.engine.settings import NodeGroupSize
from scheduler.engine.simulation.autoscaler_inputs import merge_node_groups
from scheduler.manifests.importing.autoscaler_status import NAME, read_autoscaler_status
lazy from scheduler.manifests.live.api import Api, Waiting

STATUS_PATH = f"/api/v1/namespaces/kube-system/configmaps/{NAME}"
_TIMEOUT_SECONDS = 10.0


class GroupStatus(NamedTuple):
    """The groups in the status, or None if another request may succeed. `notices` say if it could not be read."""

    groups: tuple[NodeGroupSize, ...] | None
    notices: tuple[Notice, ...] = ()


FAILED_STATUS = GroupStatus(None, (UNREAD_AUTOSCALER_STATUS,))
_UNREADABLE = GroupStatus((), (UNREAD_AUTOSCALER_STATUS,))


def fetch_node_groups(api: Api, waiting: Waiting) -> GroupStatus:
    """Return what the status reports. One that is absent, forbidden or unusable has no groups."""
    try:
        status, body = api.get(STATUS_PATH, {}, waiting, retries=1, seconds=_TIMEOUT_SECONDS)
        if status == HTTPStatus.NOT_FOUND:
            return GroupStatus(())
        if status != HTTPStatus.OK:
            return _UNREADABLE if status == HTTPStatus.FORBIDDEN else FAILED_STATUS
        groups = read_autoscaler_status(msgspec.json.decode(body, type=dict), int(time.time()) * SECOND_US)
        return GroupStatus(merge_node_groups((), groups))  # each name once
    except Invalid:
        return _UNREADABLE
    except Refused, msgspec.DecodeError, UnicodeDecodeError, RecursionError:
        return FAILED_STATUS

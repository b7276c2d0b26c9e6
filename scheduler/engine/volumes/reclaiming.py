"""Says why a volume cannot be deleted or recycled once its claim is gone.

The messages are those of kube-controller-manager 1.34.3. A CSI driver or an external provisioner always succeeds.
"""

import re

from scheduler.engine.objects import PersistentVolume
from scheduler.engine.objects.base import Manifest, read_field
from scheduler.engine.volumes.csi import BY_PLUGIN, in_tree_source
from scheduler.engine.volumes.provisioner import PROVISIONED_BY

NO_RECYCLER = "No recycler plugin found for the volume!"
_HOST_PATH_PLUGIN = "kubernetes.io/host-path"
_DELETABLE_PATH = "/tmp/.+"


def find_plugin_error(provisioner: str) -> str:
    """Return the error for a built-in provisioner that no CSI driver replaces, or ""."""
    is_missing = provisioner.startswith("kubernetes.io/") and provisioner not in BY_PLUGIN
    return f"no volume plugin matched name: {provisioner}" if is_missing else ""


def find_reclaim_error(volume: PersistentVolume) -> str:
    """Return why the volume's reclaim policy fails, or "". A source that the engine does not read counts as NFS."""
    spec, provisioner = volume.spec, volume.annotations.get(PROVISIONED_BY)
    is_disk = spec.local is not None or in_tree_source(volume) is not None
    if spec.persistent_volume_reclaim_policy == "Recycle":
        return NO_RECYCLER if is_disk or spec.csi is not None else ""
    if spec.persistent_volume_reclaim_policy != "Delete":
        return ""
    if provisioner and provisioner != _HOST_PATH_PLUGIN:
        return find_plugin_error(provisioner)
    if spec.csi is not None:
        return ""
    if spec.host_path is not None:
        path = read_field(read_field(spec.host_path, Manifest, {}).get("path"), str, "")
        error = f"host_path deleter only supports {_DELETABLE_PATH} but received provided {path}"
        return "" if re.search(_DELETABLE_PATH, path) else error
    plugin = "volume plugin" if is_disk else "deletable volume plugin"
    return f'error getting deleter volume plugin for volume "{volume.name}": no {plugin} matched'

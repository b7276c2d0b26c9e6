"""The rules of a pod's volumes, and of the sources that they share with PersistentVolumes."""

from collections.abc import Iterator

from scheduler.engine.errors import Invalid
from scheduler.engine.objects.base import Manifest
from scheduler.engine.validation.metadata import validate_annotations, validate_labels
from scheduler.engine.validation.rules import (
    check_syntax,
    forbidden,
    required,
)
from scheduler.engine.validation.structs.containers import validate_field_path
from scheduler.engine.validation.structs.fields import (
    Complaints,
    Rules,
    check_no_backsteps,
    check_not_negative,
    check_relative_path,
    nest_errors,
    require_distinct,
    require_one,
)
from scheduler.engine.values.syntax import (
    check_dns_label,
    check_dns_subdomain,
)

_PATH_TYPES = ("", "BlockDevice", "CharDevice", "Directory", "DirectoryOrCreate", "File", "FileOrCreate", "Socket")
_FILE_FIELDS = ("metadata.name", "metadata.namespace", "metadata.uid", "metadata.labels", "metadata.annotations")
_BYTE = range(256)
_TOKEN_SECONDS = range(600, 2**32 + 1)
_MAX_DRIVER_LENGTH = 63


def _validate_source(volume: Manifest) -> Iterator[Invalid]:
    if sources := volume.keys() - {"name"}:  # without any, it is an emptyDir
        yield from require_one(sources, "volume type")


def _check_mode(mode: int) -> Complaints:
    return [] if mode in range(0o1000) else ["must be a number between 0 and 0777 (octal)"]


def _check_file_path(path: str) -> Complaints:
    return ["must not start with '..'"] if path.startswith("..") else check_relative_path(path)


def _check_absolute_path(path: str) -> Complaints:
    return [] if path.startswith("/") else ["must be an absolute path"]


def _check_driver(name: str) -> Complaints:
    if len(name) > _MAX_DRIVER_LENGTH:
        return [f"must be no more than {_MAX_DRIVER_LENGTH} characters"]
    return check_dns_subdomain(name.lower())


def _check_iscsi_name(name: str) -> Complaints:
    return [] if name.startswith(("iqn", "eui", "naa")) else ["must start with iqn, eui or naa"]


def _validate_downward_file(file: Manifest) -> Iterator[Invalid]:
    yield from require_one(file.keys() & {"fieldRef", "resourceFieldRef"}, "source")
    yield from validate_field_path(file, _FILE_FIELDS)
    if "resourceFieldRef" in file and "containerName" not in file["resourceFieldRef"]:
        yield required("resourceFieldRef.containerName")


def _validate_projected_paths(volume: Manifest) -> Iterator[Invalid]:
    sources = volume.get("sources", ())
    projections = [source.get(name, {}) for source in sources for name in ("secret", "configMap", "downwardAPI")]
    files = [file for projection in projections for file in projection.get("items", ())]
    return (Invalid(error.message, "sources") for error in require_distinct({"files": files}, "files", "path"))


def _validate_csi_secret(source: Manifest) -> Iterator[Invalid]:
    if "nodePublishSecretRef" in source:
        name = source["nodePublishSecretRef"].get("name", "")
        yield from check_syntax("nodePublishSecretRef.name", name, check_dns_subdomain)


def _validate_driver_secrets(source: Manifest) -> Iterator[Invalid]:
    rules = Rules(needs="name namespace", name=check_dns_subdomain, namespace=check_dns_label)
    for step in ("controllerPublish", "controllerExpand", "nodePublish", "nodeExpand"):
        if (name := f"{step}SecretRef") in source:
            yield from nest_errors(name, rules.validate(source[name]))


def _validate_fibre_channel(source: Manifest) -> Iterator[Invalid]:
    yield from require_one(source.keys() & {"targetWWNs", "wwids"}, "list of targets")
    if "targetWWNs" in source:
        yield from Rules(needs="lun", lun=_BYTE).validate(source)


def _validate_claim_metadata(template: Manifest) -> Iterator[Invalid]:
    metadata = template["metadata"]
    yield from validate_labels("metadata.labels", metadata.get("labels"))
    yield from validate_annotations("metadata.annotations", metadata.get("annotations", {}))
    for name in sorted(metadata.keys() - {"labels", "annotations"}):
        yield forbidden(f"metadata.{name}", "cannot be set")


_SHARED_SOURCES = {
    "AzureFile": Rules(needs="secretName shareName"),
    "CephFS": Rules(needs="monitors"),
    "Cinder": Rules(needs="volumeID"),
    "Flex": Rules(needs="driver"),
    "Glusterfs": Rules(needs="endpoints path"),
    "ISCSI": Rules(needs="targetPortal iqn", iqn=_check_iscsi_name, initiatorName=_check_iscsi_name, lun=_BYTE),
    "RBD": Rules(needs="monitors image"),
    "ScaleIO": Rules(needs="gateway system volumeName"),
    "StorageOS": Rules(needs="volumeName"),
}
RULES = {
    **{f"{name}{use}VolumeSource": rules for name, rules in _SHARED_SOURCES.items() for use in ("", "Persistent")},
    "AWSElasticBlockStoreVolumeSource": Rules(needs="volumeID", partition=_BYTE),
    "AzureDiskVolumeSource": Rules(
        needs="diskName diskURI", cachingMode=("None", "ReadOnly", "ReadWrite"), kind=("Dedicated", "Managed", "Shared")
    ),
    "CSIPersistentVolumeSource": Rules(_validate_driver_secrets, needs="driver volumeHandle", driver=_check_driver),
    "CSIVolumeSource": Rules(_validate_csi_secret, needs="driver", driver=_check_driver),
    "ConfigMapProjection": Rules(needs="name"),
    "ConfigMapVolumeSource": Rules(needs="name", defaultMode=_check_mode),
    "DownwardAPIVolumeFile": Rules(_validate_downward_file, needs="path", path=_check_file_path, mode=_check_mode),
    "DownwardAPIVolumeSource": Rules(defaultMode=_check_mode),
    "EmptyDirVolumeSource": Rules(sizeLimit=check_not_negative),
    "EphemeralVolumeSource": Rules(needs="volumeClaimTemplate"),
    "FCVolumeSource": Rules(_validate_fibre_channel),
    "GCEPersistentDiskVolumeSource": Rules(needs="pdName", partition=_BYTE),
    "GitRepoVolumeSource": Rules(needs="repository", directory=check_relative_path),
    "HostPathVolumeSource": Rules(needs="path", path=check_no_backsteps, type=_PATH_TYPES),
    "KeyToPath": Rules(needs="key path", path=_check_file_path, mode=_check_mode),
    "LocalVolumeSource": Rules(needs="path", path=check_no_backsteps),
    "NFSVolumeSource": Rules(needs="server path", path=_check_absolute_path),
    "PersistentVolumeClaimTemplate": Rules(_validate_claim_metadata),
    "PersistentVolumeClaimVolumeSource": Rules(needs="claimName"),
    "PhotonPersistentDiskVolumeSource": Rules(needs="pdID"),
    "PortworxVolumeSource": Rules(needs="volumeID"),
    "ProjectedVolumeSource": Rules(_validate_projected_paths, defaultMode=_check_mode),
    "QuobyteVolumeSource": Rules(needs="registry volume"),
    "SecretProjection": Rules(needs="name"),
    "SecretVolumeSource": Rules(needs="secretName", defaultMode=_check_mode),
    "ServiceAccountTokenProjection": Rules(needs="path", path=_check_file_path, expirationSeconds=_TOKEN_SECONDS),
    "Volume": Rules(_validate_source, needs="name", name=check_dns_label),
    "VolumeProjection": Rules(_validate_source),
    "VsphereVirtualDiskVolumeSource": Rules(needs="volumePath"),
}

"""Find a KubeSchedulerConfiguration or a Policy in a file, in a ConfigMap or among the objects of a dump."""

import re
from typing import Any

from scheduler.engine.config import DEFAULT_SCHEDULER_NAME, InvalidConfiguration
from scheduler.engine.config.adapt import adapt_document
from scheduler.engine.config.decode import KIND
from scheduler.engine.config.policy import POLICY, is_policy
from scheduler.engine.errors import Invalid
from scheduler.engine.formatting import count
from scheduler.engine.notices import Notice, build_omission
from scheduler.engine.plugins import get_enabled_plugins
from scheduler.engine.profile import Profiles
from scheduler.engine.versions import NEWEST_BEHAVIOR
from scheduler.manifests.file_errors import FileError, InputProblem
from scheduler.manifests.limits import DEFAULT, MIB, Limits
from scheduler.manifests.yaml_reader import read_yaml

_KIND_FIELD = re.compile(rf"""kind"?: *["']?({KIND}|{POLICY}\b)""")

OVERRIDDEN = Notice("--config overrides the scheduler configuration in the input.", code="overridden")


def configuration_document(name: str, text: str, limits: Limits = DEFAULT) -> Any:
    """Parse a scheduler configuration from YAML or JSON text.

    Raises `InvalidConfiguration` at stage `load`, with line numbers in its messages.
    """
    try:
        items = list(read_yaml(name, text, limits))
    except FileError as error:
        raise InvalidConfiguration("load", [Invalid(error.fault.text)]) from None
    if len(items) != 1:
        found = f"found {count(len(items), 'document')}" if items else "it is empty"
        raise InvalidConfiguration("load", [Invalid(f"{name}: {found}, expected one KubeSchedulerConfiguration")])
    if items[0].faults:
        problems = [Invalid(InputProblem(name, *problem).text) for problem in items[0].faults]
        raise InvalidConfiguration("load", problems)
    return items[0].value


def find_configurations(value: Any) -> list[Any]:
    """Return the object if it is a configuration, or those in a ConfigMap's data. Raises FileError."""
    if not isinstance(value, dict):
        return []
    if _is_configuration(value):
        return [value]
    if value.get("kind") != "ConfigMap" or not isinstance(value.get("data"), dict):
        return []
    return [
        item.value
        for key, text in value["data"].items()
        if isinstance(text, str) and len(text) <= MIB and _KIND_FIELD.search(text)
        for item in read_yaml(f"data[{key}]", text, DEFAULT)
        if _is_configuration(item.value)
    ]


def _is_configuration(value: Any) -> bool:
    return is_policy(value) or (isinstance(value, dict) and value.get("kind") == KIND)


def select_configuration(found: dict[str, Any]) -> tuple[dict[str, Any], list[Notice]]:
    """Return the configuration to use among those found with the objects (by location), and warnings."""
    if not found:
        return {}, []
    place, document = next(iter(found.items()))
    if any(other != document for other in found.values()):
        places = ", ".join(list(found)[:3])
        return {}, [_build_fallback(f"Found {len(found)} scheduler configurations ({places}).")]
    try:
        document, warnings = adapt_document(document)
        if DEFAULT_SCHEDULER_NAME not in Profiles.from_configuration(document, NEWEST_BEHAVIOR).by_name:
            # A second scheduler runs alongside the default one.
            sort = document["profiles"][0].get("plugins", {}).get("queueSort", {})
            document["profiles"].insert(0, {"schedulerName": DEFAULT_SCHEDULER_NAME, "plugins": {"queueSort": sort}})
        profiles = Profiles.from_configuration(document, NEWEST_BEHAVIOR)
        for profile in profiles:
            if problem := get_enabled_plugins(profile).fault:
                raise Invalid(str(problem))
    except Invalid as error:
        return {}, [_build_fallback(f"Invalid scheduler configuration at {place}: {error}.")]
    # Extenders are never called, and a stored configuration is readable by every user.
    for extender in document.get("extenders", ()):
        extender.pop("tlsConfig", None)
        extender["urlPrefix"] = re.sub(r"//[^/]*@", "//", extender.get("urlPrefix", ""))
    warnings += list_extender_notices(Profiles.from_configuration(document, NEWEST_BEHAVIOR))
    return document, [Notice(f"Using the scheduler configuration at {place}.", code="configuration-found"), *warnings]


def _build_fallback(reason: str) -> Notice:
    return build_omission("configuration-unused", f"{reason} Using the default profile instead.")


def list_extender_notices(profiles: Profiles) -> list[Notice]:
    """Return a notice for each extender. They are not omissions, because what-if judges them pod by pod."""
    return [Notice(text, code="extender") for text in profiles.not_modelled]

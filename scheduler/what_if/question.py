"""The what-if questions and their options, from which the CLI flags, the API schema and the page's form are derived."""

from dataclasses import dataclass, replace
from typing import Annotated, Any, Literal, Self, get_args, get_type_hints

import msgspec

from scheduler.engine.config.presets import PRESET_NAMES
from scheduler.engine.errors import InputProblem, Invalid
from scheduler.engine.labels.parser import parse
from scheduler.engine.objects import ObjectKey
from scheduler.engine.objects.digests import Digests
from scheduler.engine.objects.karpenter import CatalogSpec
from scheduler.engine.scenario import ScenarioStep
from scheduler.engine.simulation.autoscaler_inputs import MAX_NODE_GROUPS, AutoscalerInputs, parse_node_groups
from scheduler.engine.versions import normalize_version
from scheduler.what_if.amendment import Amendment
from scheduler.what_if.old_results import parse_unknown_fields
from scheduler.what_if.option import Names, Option

Kind = Literal["apply", "outage", "drain", "scale-up", "scale-down", "profile"]
MAX_SEEDS, MAX_SURGE, MAX_NODE_TYPES = 50, 1_000, 20
MAX_PROFILES, DEFAULT_RESTARTS, _MAX_RESTARTS = 7, 3, 20
UNNAMED_PROFILE = "Custom"
COMPLETE_HELP = "the files are complete: the cluster has no objects of a kind that they lack"
TOOLS = ("kubectl", "kubectl-server-side", "helm3", "helm4")
_RELEASE_OPTIONS = ("manifest", "namespace", "tool", "helm_release", "scope", "force_conflicts", "take_ownership")


@dataclass(frozen=True)
class Usage:
    """The wording and accepted options of one kind of what-if question.

    `label` names its tab on the What-if page. `heading` stands above its form there, if that differs from `help`.
    At least one option in `required` must be given; `missing` is the error message otherwise.
    """

    label: str
    help: str
    options: Names
    required: Names = ()
    missing: str = ""
    heading: str = ""


USAGES: dict[Kind, Usage] = {
    "apply": Usage("Release", "Will this release fit?", _RELEASE_OPTIONS, ("manifest",), "a manifest is required"),
    "outage": Usage(
        "Outage",
        "Do we survive losing these nodes?",
        ("selector", "nodes", "each", "within_budget"),
        ("selector", "nodes", "each"),
        "specify exactly one of a selector, node names or a label",
        heading="Do we survive an outage?",
    ),
    "drain": Usage(
        "Drain",
        "Can we drain or upgrade these nodes?",
        ("selector", "nodes", "surge", "force", "delete_emptydir_data"),
        ("selector", "nodes"),
        "specify exactly one of a selector or node names",
    ),
    "scale-up": Usage(
        "Add nodes",
        "How many nodes must we add?",
        (*_RELEASE_OPTIONS, "like"),
        ("like",),
        "name at least one node to copy",
    ),
    "scale-down": Usage("Remove nodes", "Which nodes can go?", ("selector", "nodes")),
    "profile": Usage(
        "Scheduler",
        "What would another profile or version change?",
        ("to", "to_version", "restarts", "scenario"),
        ("to", "to_version", "restarts", "scenario"),
        "specify a scheduler configuration, a version, restarts or a scenario",
        heading="Which scheduler profile should we run?",
    ),
}
COMMON_OPTIONS = ("group_by", "seeds", "max_steps", "instance_types", "node_groups", "no_autoscaler", "complete")
NODE_OPTIONS = ("selector", "nodes", "each")  # mutually exclusive

Mark = Literal["oversized", "late", "repeated", "generated", "versioned", "owned"]
"""What may stop a tool in a manifest: it is larger than annotations may be, is a Namespace that comes after its
objects, comes twice, or has a `generateName`, a `resourceVersion` or `ownerReferences`.
"""


class ServerAnswer(msgspec.Struct, frozen=True, omit_defaults=True):
    """What a dry run on the API server showed about one object of a release.

    `refusal` and `doubt` are sentences, and `unchecked` is a noun phrase. For a workload, `spec` is the one that would
    be stored, and `injected` has what admission added to its pod, if one was accepted. For a ConfigMap or Secret,
    `keys` are those that it would have. `absence` completes "It needs NAME, …" for one that the release's pods would
    not find. `removed` has the identity and labels of an object that Helm would delete. `option` would lift the
    refusal or settle the doubt. `drops_fields`: the server drops all of the object's unknown fields.
    `is_server_side`: for Helm's record, how the last revision was applied. `clause` is the part of `refusal` before
    its colon, if it has one.
    """

    key: ObjectKey
    refusal: str = ""
    doubt: str = ""
    unchecked: str = ""
    spec: dict[str, Any] | None = None
    injected: dict[str, Any] | None = None
    keys: list[str] | None = None
    absence: str = ""
    removed: dict[str, Any] | None = None
    option: str = ""
    drops_fields: bool = False
    is_server_side: bool | None = None
    clause: str = ""

    @classmethod
    def quote(cls, key: ObjectKey, clause: str, detail: str, option: str = "") -> Self:
        return cls(key, refusal=f"{clause}: {detail}.", option=option, clause=clause)


class Release(msgspec.Struct, frozen=True, omit_defaults=True):
    """Valid manifests to apply, each with its namespace.

    `others`: the identity of each object of a kind that Podium has no type for, with the fields that describe pods.
    `defaulted`: `Kind/name` of the objects that named no namespace. `unknown_fields`: each as "TITLE: message".
    `digests`: those of each workload's sensitive values, by its title. `has_chart_comments`: Helm rendered the text.
    `has_crds_directory`: one of those comments names a file in a chart's crds/ directory.
    `meets_no_values`: the stored cluster has no sensitive values at all, so they may have been dropped.
    `server_answers`: the outcome of a dry run for each object, by its title. `helm_name`: the release's name,
    if the text was Helm's report of a whole release. `config_keys`: the keys of each ConfigMap and Secret, by its
    title. `marks`: the objects that have each `Mark`. `compressed_bytes`: the size of the manifests with gzip,
    without CRDs. `warnings`: about mistakes that an API server corrects. `restart_policy_errors`: what most versions
    say about the restart policies that were dropped from containers. `hides_secrets`: Helm left Secrets out.
    `resources`: the custom resources among `others`, as a cluster stores them. `field_faults`: `unknown_fields` as
    pairs of a title and a message. `restart_policy_problems`: `restart_policy_errors` with their lines.
    `nulls`: the null fields that were removed from each object's spec, by its title, as `select_nulls` gives them.
    `is_namespace_guessed`: the user gave no namespace for the `defaulted` objects.
    """

    objects: list[dict[str, Any]] = []
    others: list[dict[str, Any]] = []
    defaulted: list[str] = []
    unknown_fields: list[str] = []
    digests: dict[str, Digests] = {}
    has_chart_comments: bool = False
    has_crds_directory: bool = False
    meets_no_values: bool = False
    helm_name: str = ""
    server_answers: dict[str, ServerAnswer] = {}
    config_keys: dict[str, list[str]] = {}
    marks: dict[Mark, list[ObjectKey]] = {}
    compressed_bytes: int = 0
    warnings: list[str] = []
    restart_policy_errors: list[str] = []
    hides_secrets: bool = False
    resources: list[dict[str, Any]] = []
    field_faults: list[tuple[str, str]] = []
    restart_policy_problems: list[InputProblem] = []
    nulls: dict[str, dict[str, Any]] = {}
    is_namespace_guessed: bool = False

    def list_unknown_fields(self, title: str) -> list[str]:
        """Return a message for each unknown field of an object. Earlier releases stored only `unknown_fields`."""
        if not self.field_faults:
            return parse_unknown_fields(self.unknown_fields, title)
        return [message for owner, message in self.field_faults if owner == title]


class ProfileChoice(msgspec.Struct, frozen=True, omit_defaults=True):
    """A profile to compare over time. Without a configuration, `name` is that of a preset."""

    name: str
    configuration: dict[str, Any] | None = None


def build_profile_fields(choices: list[ProfileChoice], is_over_time: bool) -> dict[str, Any]:
    """Return the fields of a question for one or more values of `to`. Raises Invalid."""
    if is_over_time:
        return {"profiles": tuple(choices)}
    if len(choices) > 1 or choices[0].configuration is None:
        raise Invalid("a preset, or more than one profile, needs restarts or a scenario", "to")
    return {"configuration": choices[0].configuration}


class Scenario(msgspec.Struct, frozen=True, omit_defaults=True):
    """Admitted steps in order, whose times count from the start. `notes` say how a trace was read."""

    name: str
    steps: list[ScenarioStep]
    notes: list[str] = []

    def schedule_steps(self, start_us: int) -> list[ScenarioStep]:
        return [msgspec.structs.replace(step, at_us=start_us + step.at_us) for step in self.steps]


class Question(msgspec.Struct, frozen=True, omit_defaults=True):
    """A question with its options, as stored with a job.

    `unsimulated`: what was left out when the input was read, such as unknown plugins. It rules out `ok`.
    `amendments`: the fixes that it is asked with. The other fields already have their options and manifest edits.
    `out_of_service`: someone gives an outage's nodes that taint. Only a fix sets it.
    `profiles`: with restarts or a scenario, the values of the option `to`.
    """

    kind: Kind
    release: Annotated[Release | None, Option("manifests to apply", "FILE", name="manifest", is_document=True)] = None
    selector: Annotated[str, Option("label selector of the nodes, as for kubectl", "K=V", short="-l")] = ""
    nodes: Annotated[Names, Option("nodes by name", "NAME", long="--node")] = ()
    each: Annotated[str, Option("simulate an outage of each value of this label", "LABEL")] = ""
    surge: Annotated[
        int, Option("replace the nodes N at a time: add N copies, drain N nodes, delete them", "N", MAX_SURGE)
    ] = 0
    force: Annotated[bool, Option("also delete pods that have no controller")] = False
    delete_emptydir_data: Annotated[bool, Option("also evict pods that use emptyDir")] = False
    like: Annotated[
        Names, Option("nodes to copy; several are compared, and also tried together", "NODE", MAX_NODE_TYPES)
    ] = ()
    configuration: Annotated[
        dict[str, Any] | None,
        Option(
            "KubeSchedulerConfiguration to compare with; with restarts or a scenario, there may be several, "
            f"and presets ({', '.join(PRESET_NAMES)})",
            "CONFIG",
            name="to",
            is_document=True,
            repeats=True,
        ),
    ] = None
    to_version: Annotated[str, Option("Kubernetes version to compare with, such as 1.36", "V")] = ""
    seeds: Annotated[int, Option("number of seeds to try (default: several if ties may matter)", "N", MAX_SEEDS)] = 0
    max_steps: Annotated[
        int,
        Option(
            "scheduling cycles and clock advances after which a run is unknown (default: by cluster size)", "N", 10**9
        ),
    ] = 0
    group_by: Annotated[str, Option("show the allocation by this node label", "LABEL")] = ""
    unsimulated: tuple[str, ...] = ()
    within_budget: Annotated[bool, Option("pass if every degraded workload stays within its PodDisruptionBudget")] = (
        False
    )
    tool: Annotated[str, Option("what applies the manifests (default: as the objects show)", choices=TOOLS)] = ""
    helm_release: Annotated[str, Option("name of the Helm release (default: as the objects show)", "NAME")] = ""
    scope: Annotated[
        str, Option("whole if Helm deletes the release's objects that the manifests lack", choices=("whole", "partial"))
    ] = ""
    instance_types: Annotated[
        CatalogSpec | None,
        Option(
            "instance types that Karpenter may launch, or a Node that describes an empty node group",
            "FILE",
            name="instance_types",
            is_document=True,
        ),
    ] = None
    node_groups: Annotated[
        Names,
        Option(
            "size limits of a node group of cluster-autoscaler", "NAME:MIN:MAX", MAX_NODE_GROUPS, long="--node-group"
        ),
    ] = ()
    no_autoscaler: Annotated[bool, Option("use only today's nodes: no autoscaler adds any")] = False
    amendments: tuple[Amendment, ...] = ()
    out_of_service: bool = False
    force_conflicts: Annotated[bool, Option("the server-side apply takes over fields that others have set")] = False
    take_ownership: Annotated[bool, Option("Helm takes over existing objects that are not in its release")] = False
    restarts: Annotated[
        int, Option("start from today's placement, and restart every workload N times", "N", _MAX_RESTARTS)
    ] = 0
    scenario: Annotated[
        Scenario | None,
        Option(
            "arrivals and departures to play: a CSV trace, or a scenario", "FILE", name="scenario", is_document=True
        ),
    ] = None
    profiles: tuple[ProfileChoice, ...] = ()
    complete: Annotated[bool, Option(COMPLETE_HELP)] = False

    @property
    def is_over_time(self) -> bool:
        return bool(self.restarts or self.scenario)

    @property
    def autoscaler_inputs(self) -> AutoscalerInputs:
        """What is applied to the cluster first. Raises Invalid for a malformed node group.

        A question that changes the nodes or the scheduler itself runs no autoscaler.
        """
        is_off = self.no_autoscaler or self.kind not in ("apply", "outage", "drain")
        return AutoscalerInputs(self.instance_types, parse_node_groups(self.node_groups), is_off)

    @property
    def release_scope(self) -> str:
        """The `scope` that was given or, for Helm's report of a release, "whole"."""
        return self.scope or ("whole" if self.release and self.release.helm_name else "")

    @property
    def title(self) -> str:
        nodes = self.selector or ", ".join(self.nodes)
        match self.kind:
            case "apply":
                return "Will this release fit?"
            case "outage":
                return f"Do we survive losing {f'any one {self.each}' if self.each else nodes}?"
            case "drain":
                return f"Can we replace {nodes}, {self.surge} at a time?" if self.surge else f"Can we drain {nodes}?"
            case "scale-up":
                return f"How many nodes like {', '.join(self.like)} must we add?"
            case "scale-down" if self.nodes:
                return f"Can we remove {nodes}?"
            case "scale-down":
                return f"Which nodes of {nodes} can go?" if nodes else "Which nodes can go?"
        if self.is_over_time:
            return f"Which profile should we run{f' on Kubernetes {self.to_version}' if self.to_version else ''}?"
        targets = ["another profile"] * (self.configuration is not None) + [f"Kubernetes {self.to_version}"]
        return f"What would {' on '.join(targets if self.to_version else targets[:-1])} change?"

    def validate(self) -> None:
        """Raise Invalid, with the field as its path, if the question is incomplete or contradicts itself."""
        usage, given = USAGES[self.kind], []
        for field, option in _OPTIONS_BY_FIELD.items():
            value = getattr(self, field)
            if value is None or not (value or option.is_document):
                continue
            if option.name not in (*usage.options, *COMMON_OPTIONS):
                raise Invalid(f"does not apply to {self.kind}", option.name)
            if not option.is_document:
                option.check(value)
            given.append(option.name)
        if usage.required and set(usage.required).isdisjoint(given):
            raise Invalid(usage.missing, usage.required[0])
        if len(chosen := [name for name in given if name in NODE_OPTIONS]) > 1:
            raise Invalid(f"cannot be combined with {chosen[1]}", chosen[0])
        if self.restarts and self.scenario:
            raise Invalid("cannot be combined with a scenario", "restarts")
        if self.group_by and self.is_over_time:
            raise Invalid("cannot be combined with restarts or a scenario", "group_by")
        if len(self.profiles) > MAX_PROFILES:
            raise Invalid(f"must be given no more than {MAX_PROFILES} times", "to")
        if self.tool.startswith("kubectl") and (self.helm_release or self.scope == "whole"):
            raise Invalid("applies only to Helm", "helm_release" if self.helm_release else "scope")
        if self.take_ownership and self.tool.startswith("kubectl"):
            raise Invalid("applies only to Helm", "take_ownership")
        if self.force_conflicts and self.tool in ("kubectl", "helm3"):
            raise Invalid("applies only to a server-side apply", "force_conflicts")
        parse_node_groups(self.node_groups)
        try:
            if self.selector and not parse(self.selector).requirements:
                raise Invalid("must not be empty")
        except Invalid as error:
            raise Invalid(str(error), "selector") from None
        try:
            if self.to_version:
                normalize_version(self.to_version)
        except Invalid as error:
            raise error.prefix_path("to_version") from None


def _read_options() -> dict[str, Option]:
    """Return the option of each annotated field of `Question`, with its name and type."""
    options = {}
    for field, hint in get_type_hints(Question, include_extras=True).items():
        for option in getattr(hint, "__metadata__", ()):
            options[field] = option if option.is_document else replace(option, name=field, type=get_args(hint)[0])
    return options


_OPTIONS_BY_FIELD = _read_options()
_NAMESPACE = Option("default namespace of the manifests", "NAMESPACE", short="-n", name="namespace")
OPTIONS = {option.name: option for option in (*_OPTIONS_BY_FIELD.values(), _NAMESPACE)}
"""All what-if options by name. `namespace` has no `Question` field, because only reading the manifests uses it."""

"""Read the text of a form's YAML tab with the import's reader."""

from dataclasses import dataclass, field
from typing import Any

from django.core.exceptions import ValidationError

from scheduler.admin.fields import YamlField, build_line_error
from scheduler.engine.objects.base import Manifest
from scheduler.manifests.file_errors import InputProblem
from scheduler.manifests.reading import Reader
from scheduler.manifests.sources import Source
from scheduler.services.resources.apply import LIMITS, MISPLACED_CONFIGURATION, check_objects


class ManifestField(YamlField):
    """Shows a manifest as YAML, and leaves the submitted text for the form to read, which knows the cluster."""

    def to_python(self, value: Any) -> Any:
        return str(value or "").replace("\r\n", "\n")


@dataclass(frozen=True)
class Paste:
    """The objects of a text, in the order in which to create them. `errors` say why an import would refuse it."""

    manifests: list[Manifest]
    warnings: list[str] = field(default_factory=list)
    errors: list[str] = field(default_factory=list)
    is_imported: bool = False  # the import's reader has normalised the objects
    lines: dict[str, int] = field(default_factory=dict)  # of the `errors`
    has_duplicate_key: bool = False

    def build_error(self) -> ValidationError:
        return ValidationError([build_line_error(text, self.lines.get(text, 0)) for text in self.errors])


def read_new_objects(text: str, kube_version: str, *, takes_any_kind: bool) -> Paste:
    """Read the text of an add form. Raises `ValidationError`.

    A single mapping in which an import finds no object is returned as it is, because the fields may complete it.
    With `takes_any_kind`, so is a lone custom resource, which an import would reduce.
    """
    paste = _import_text(text, kube_version, not takes_any_kind)
    if paste.manifests:
        return paste
    if MISPLACED_CONFIGURATION in paste.errors:
        raise ValidationError(MISPLACED_CONFIGURATION)
    try:
        return Paste([_read_mapping(text)], errors=paste.errors, lines=paste.lines)
    except ValidationError:
        raise paste.build_error() from None


def read_changed_object(text: str, kube_version: str) -> Paste:
    """Read the text of a change form. A plain manifest is not normalised, which could drop stored fields."""
    refusal = None
    try:
        manifest = _read_mapping(text)
        if "items" not in manifest or not str(manifest.get("kind")).endswith("List"):
            return Paste([manifest])
    except ValidationError as error:
        refusal = error
    paste = _import_text(text, kube_version)
    if len(paste.manifests) > 1:
        raise ValidationError("Enter exactly one object. To apply several, paste them into an Add form.")
    if not paste.manifests or paste.has_duplicate_key:
        raise refusal or (paste.build_error() if paste.errors else ValidationError(paste.warnings))
    return Paste(paste.manifests, paste.warnings)


def _read_mapping(text: str) -> Manifest:
    return YamlField().to_python(text)


def _import_text(text: str, kube_version: str, keeps_lone_custom_resources: bool = False) -> Paste:
    reader = Reader(LIMITS)
    reader.keeps_lone_custom_resources = keeps_lone_custom_resources
    reader.read([Source("YAML", content=text.encode(errors="replace"))])
    is_readable, unchecked = not reader.report.faults, list(reader.entries.values())
    warnings = check_objects(reader, kube_version)
    errors = [_format_problem(problem) for problem in reader.report.faults]
    lines = {text: problem.line for text, problem in zip(errors, reader.report.faults, strict=True)}
    if not is_readable:
        return Paste([], errors=errors, lines=lines)
    entries = sorted(unchecked if errors else reader.entries.values(), key=lambda entry: entry.order)
    if not entries:
        return Paste([], errors=["There is no object to add.", *warnings])
    has_duplicate_key = any(notice.code == "duplicate-key" for notice in reader.warnings.notices())
    manifests = [entry.manifest for entry in entries]
    return Paste(manifests, warnings, errors, is_imported=True, lines=lines, has_duplicate_key=has_duplicate_key)


def _format_problem(problem: InputProblem) -> str:
    return problem.pasted_text if problem.line or problem.object else f"YAML: {problem.message}"

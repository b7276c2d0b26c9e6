"""What Podium reads of a CustomResourceDefinition: its names, scope and versions, but no schema."""

from msgspec.structs import replace

from scheduler.engine.objects.base import Manifest, Opaque, Value, read_field

DEFINITION = "CustomResourceDefinition"


class DefinedNames(Value, frozen=True):
    kind: str = ""
    plural: str = ""
    singular: str = ""
    list_kind: str = ""
    short_names: tuple[str, ...] = ()
    categories: tuple[str, ...] = ()


class _Version(Value, frozen=True):
    name: str = ""
    served: bool = False
    storage: bool = False


class Definition(Value, frozen=True):
    """The spec of a CustomResourceDefinition."""

    group: str = ""
    scope: str = ""
    names: DefinedNames = DefinedNames()
    versions: tuple[_Version, ...] = ()

    @property
    def name(self) -> str:
        return f"{self.names.plural}.{self.group}"

    @property
    def is_namespaced(self) -> bool:
        return self.scope == "Namespaced"

    @property
    def qualified_kind(self) -> str:
        """The kind under which its objects are stored if another group has a kind of the same name."""
        return f"{self.names.kind}.{self.group}"


def drop_schemas(stored: Opaque) -> Opaque:
    """Return a definition as a state holds it. Its schemas can have a megabyte, which each checkpoint would repeat."""
    spec = read_field(stored.spec, Manifest, {})
    if not (versions := read_field(spec.get("versions"), list[Manifest], [])):
        return stored
    kept = [{name: value for name, value in version.items() if name != "schema"} for version in versions]
    return replace(stored, spec=spec | {"versions": kept})

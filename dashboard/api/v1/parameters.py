"""Parameter types and pagination that operations share."""

from collections.abc import Callable, Iterable
from typing import Annotated, Any

from django.db.models import QuerySet
from ninja import Field, Schema
from ninja.params.functions import Path, Query
from pydantic import BaseModel, ConfigDict

MAX_INTEGER = 2**53 - 1  # exact in JavaScript, and fits every database column used here
NAME_PATTERN = r"^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$"
TEXT_PATTERN = r"^[^\x00]*$"  # PostgreSQL refuses NUL

ClusterName = Annotated[str, Path(pattern=NAME_PATTERN, description="Name of the cluster.")]
ObjectName = Annotated[str, Path(pattern=r"^[^\x00/]+$", max_length=253)]
Number = Annotated[int, Path(ge=1, le=MAX_INTEGER)]
At = Annotated[int | None, Query(ge=1, le=MAX_INTEGER, description="Read the state at this event.")]


class Input(BaseModel):
    """A JSON request body. Unknown keys and values of another type are errors."""

    model_config = ConfigDict(extra="forbid", strict=True)


class Paging(Schema):
    limit: int = Field(100, ge=1, le=500, description="Maximum number of items.")
    offset: int = Field(0, ge=0, le=MAX_INTEGER, description="Number of items to skip.")


class Page(Schema):
    count: int = Field(description="Number of items on all pages.")
    next_offset: int | None = Field(description="The offset of the next page; null on the last page.")


def paginate(rows: Any, paging: Paging, present: Callable[[list[Any]], Iterable[Any]] = list) -> dict[str, Any]:
    """Return one page of a list or QuerySet. `present` converts the rows of that page to items."""
    count, end = rows.count() if isinstance(rows, QuerySet) else len(rows), paging.offset + paging.limit
    items = list(present(list(rows[paging.offset : end])))
    return {"items": items, "count": count, "next_offset": end if end < count else None}

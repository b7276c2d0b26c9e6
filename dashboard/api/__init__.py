"""The REST API, one package per version, and what middleware needs to recognize its requests."""

from collections.abc import Mapping


def is_api(path: str) -> bool:
    return path.startswith("/api/")


def get_bearer_token(headers: Mapping[str, str]) -> str:
    scheme, _, token = headers.get("authorization", "").partition(" ")
    return token.strip() if scheme.lower() == "bearer" else ""

"""The random characters that end a generated name."""

_LETTERS = "bcdfghjklmnpqrstvwxz2456789"
SUFFIX_LENGTH = 5
MAX_PREFIX_LENGTH = 58  # with the suffix, a generated name fits in a label
SUFFIX_COUNT: int = len(_LETTERS) ** SUFFIX_LENGTH


def encode_suffix(value: int, length: int) -> str:
    characters = []
    for _ in range(length):
        value, index = divmod(value, len(_LETTERS))
        characters.append(_LETTERS[index])
    return "".join(characters)


def split_suffix(name: str) -> tuple[str, str]:
    """Split a name into its prefix and its random suffix, which is "" if the name cannot be a generated one."""
    suffix = name[-SUFFIX_LENGTH:]
    return (name, "") if suffix.strip(_LETTERS) else (name[:-SUFFIX_LENGTH], suffix)

"""Keys that are bytes. The protocol has the code point U+10FE00 + B for each byte B that is not a part of UTF-8."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

_ESCAPES = {0x10FE00 + byte: 0xDC00 + byte for byte in range(0x80, 0x100)}
_STAND_INS = {escape: stand_in for stand_in, escape in _ESCAPES.items()}
_WITH_KEYS = ("key", "range", "gt", "gte", "lt", "lte")  # members of a step or a range


def has_byte_keys(contract: Mapping[str, Any]) -> bool:
    families = contract.get("keys")
    return isinstance(families, (list, tuple)) and "bytes" in families


def key_as_text(key: bytes | bytearray | memoryview) -> str:
    return str(key, "utf-8", "surrogateescape").translate(_STAND_INS)


def keys_as_bytes(given: Any) -> Any:
    """`given` is a key, a range, a step, or a list of keys, pairs or steps."""
    if isinstance(given, str):
        return given.translate(_ESCAPES).encode("utf-8", "surrogateescape")
    if isinstance(given, dict):
        return {name: keys_as_bytes(one) if name in _WITH_KEYS else one for name, one in given.items()}
    if isinstance(given, list):
        return [[keys_as_bytes(item[0]), item[1]] if isinstance(item, list) else keys_as_bytes(item) for item in given]
    return given


def with_byte_keys(table: Mapping[str, Any], method: str, arguments: list[Any]) -> list[Any]:
    verb, _, way = method.partition(".")
    kinds: Sequence[object] = ["node", "key"] if verb == "getAt" else [] if verb in ("keysWith", "enqueue", "reconnect") else ["key"]
    if verb == "operation":
        kinds = table.get("operations", {}).get(way, {}).get("args", [])
    return [keys_as_bytes(one) if i < len(kinds) and kinds[i] == "key" else one for i, one in enumerate(arguments)]

"""validate - checks request bodies against the types of the vendors' SDKs.

It runs in the Python of scripts/support/fetch-python. It reads a JSON list of [type name, body],
and prints a list with the errors of each body. Unlike in the SDKs, an unknown member is an error.
"""

import collections.abc
import enum
import json
import sys
import types
import typing
from typing import Literal, Required, TypedDict

import pydantic
from anthropic.types import MessageCreateParams
from anthropic.types.messages import BatchCreateParams as MessageBatchCreateParams
from google.genai import types as gemini
from openai.types import BatchCreateParams, FileCreateParams
from openai.types.chat import completion_create_params as chat
from typing_extensions import get_type_hints, is_typeddict


class GenerateContent(TypedDict, total=False):
    """The SDK has no type for the whole body. These names are from its models.py."""

    contents: Required[list[gemini.Content]]
    systemInstruction: gemini.Content
    generationConfig: gemini.GenerationConfig
    serviceTier: gemini.ServiceTier
    store: bool


class BatchLine(TypedDict):
    """The SDK has no type for it. See https://platform.openai.com/docs/guides/batch."""

    custom_id: str
    method: Literal["POST"]
    url: Literal["/v1/chat/completions"]
    body: chat.CompletionCreateParamsNonStreaming


TYPES = {
    "openai": chat.CompletionCreateParams,
    "gemini": GenerateContent,
    "anthropic": MessageCreateParams,
    "openai-file": FileCreateParams,
    "openai-line": BatchLine,
    "openai-batch": BatchCreateParams,
    "anthropic-batch": MessageBatchCreateParams,
}


def members(kind):
    """Returns the types of an object's members by their names in JSON, and the required names."""
    if not is_typeddict(kind):
        fields = {field.alias: field for field in kind.model_fields.values()}
        return (
            {name: field.annotation for name, field in fields.items()},
            {name for name, field in fields.items() if field.is_required()},
        )
    # __required_keys__ misses Required[] in modules whose annotations are strings.
    hints = get_type_hints(kind, include_extras=True)
    marked = {name for name, hint in hints.items() if typing.get_origin(hint) is Required}
    return get_type_hints(kind), kind.__required_keys__ | marked


def object_errors(kind, value, path):
    known, required = members(kind)
    for name in sorted(required - value.keys()):
        yield f"{path}.{name}: missing"
    for name, member in value.items():
        if name in known:
            yield from errors(known[name], member, f"{path}.{name}")
        else:
            yield f"{path}.{name}: unknown member"


def is_scalar_of(kind, value):
    if typing.get_origin(kind) is Literal:
        return any(value == word and type(value) is type(word) for word in typing.get_args(kind))
    if isinstance(kind, enum.EnumType):  # Gemini's SDK and its examples use either case
        return isinstance(value, str) and value.upper() in {word.value.upper() for word in kind}
    if kind is bytes:  # the content of a file
        return isinstance(value, str)
    return kind in (object, typing.Any, type(value)) or (kind, type(value)) == (float, int)


def errors(kind, value, path):
    origin, arguments = typing.get_origin(kind), typing.get_args(kind)
    is_model = isinstance(kind, type) and issubclass(kind, pydantic.BaseModel)
    if origin in (typing.Union, types.UnionType):
        # Of the alternatives that fit the value's shape, the one with the fewest errors is meant.
        yield from min(
            (list(errors(one, value, path)) for one in arguments),
            key=lambda found: (any(e.startswith(f"{path}:") for e in found), len(found)),
        )
    elif (is_model or is_typeddict(kind)) and isinstance(value, dict):
        yield from object_errors(kind, value, path)
    elif origin in (dict, collections.abc.Mapping) and isinstance(value, dict):
        for name, member in value.items():
            yield from errors(arguments[1], member, f"{path}.{name}")
    elif origin in (list, collections.abc.Iterable, collections.abc.Sequence) and isinstance(
        value, list
    ):
        for i, item in enumerate(value):
            yield from errors(arguments[0], item, f"{path}[{i}]")
    elif not is_scalar_of(kind, value):
        yield f"{path}: invalid value {json.dumps(value)[:60]}"


if __name__ == "__main__":
    json.dump(
        [list(errors(TYPES[name], body, "")) for name, body in json.load(sys.stdin)], sys.stdout
    )

"""serialize.py - serializes the JSON object on stdin, which has only strings and objects, with
Confluent's serializers. Prints each record in hexadecimal. It runs in the vendors' Python."""

import json
import sys

from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf.json_format import ParseDict
from google.protobuf.struct_pb2 import Struct


def avro_type(name, value):
    if isinstance(value, str):
        return "string"
    return {
        "type": "record",
        "name": name,
        "fields": [{"name": key, "type": avro_type(key, member)} for key, member in value.items()],
    }


def context(topic):
    return SerializationContext(topic, MessageField.VALUE)


event = json.load(sys.stdin)
registry = SchemaRegistryClient.new_client({"url": "mock://registry"})
json.dump(
    {
        "json": JSONSerializer('{"title": "Event", "type": "object"}', registry)(
            event, context("a")
        ).hex(),
        "avro": AvroSerializer(registry, json.dumps(avro_type("Event", event)))(
            event, context("b")
        ).hex(),
        "protobuf": ProtobufSerializer(Struct, registry)(
            ParseDict(event, Struct()), context("c")
        ).hex(),
    },
    sys.stdout,
)

# SPDX-License-Identifier: Apache-2.0
"""The serializers of confluent-kafka-python, for ../serializers_test.py."""

import json
import sys

from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory


def message_class(extra_fields):
    """What protoc would generate."""
    file = descriptor_pb2.FileDescriptorProto(name="r.proto", package="test", syntax="proto3")
    message = file.message_type.add(name="R")
    for number, name in enumerate(["n", *(f"f{i}" for i in range(extra_fields))], 1):
        message.field.add(name=name, number=number, type="TYPE_INT32", label="LABEL_OPTIONAL")
    pool = descriptor_pool.DescriptorPool()
    pool.Add(file)
    return message_factory.GetMessageClass(pool.FindMessageTypeByName("test.R"))


def serialize(client, command, context):
    if command["type"] == "AVRO":
        return AvroSerializer(client, command["schema"])({"n": command["n"]}, context)
    if command["type"] == "JSON":
        return JSONSerializer(command["schema"], client)({"n": command["n"]}, context)
    message = message_class(command["n"])
    return ProtobufSerializer(message, client)(message(n=command["n"]), context)


def deserialize(client, command, context):
    payload = bytes.fromhex(command["bytes"])
    if command["type"] == "AVRO":
        return AvroDeserializer(client)(payload, context)["n"]
    if command["type"] == "JSON":
        return JSONDeserializer(None, schema_registry_client=client)(payload, context)["n"]
    return ProtobufDeserializer(message_class(0), schema_registry_client=client)(payload, context).n


for request in map(json.loads, sys.stdin):
    arguments = (
        SchemaRegistryClient({"url": request["url"]}),
        request,
        SerializationContext(request["topic"], MessageField.VALUE),
    )
    print(serialize(*arguments).hex() if "schema" in request else deserialize(*arguments), flush=True)

// SPDX-License-Identifier: Apache-2.0
// The serializers of Confluent's JavaScript client or of KafkaJS, for ../serializers_test.py.
const readline = require('node:readline');

// What protoc would generate.
function messageType(extraFields) {
  const { create, createFileRegistry } = require('@bufbuild/protobuf');
  const { FileDescriptorProtoSchema } = require('@bufbuild/protobuf/wkt');
  const names = ['n', ...Array.from({ length: extraFields }, (_, i) => `f${i}`)];
  const field = names.map((name, i) => ({ name, jsonName: name, number: i + 1, type: 5, label: 1 }));
  const file = { name: 'r.proto', package: 'test', syntax: 'proto3', messageType: [{ name: 'R', field }] };
  return createFileRegistry(create(FileDescriptorProtoSchema, file), () => undefined).getMessage('test.R');
}

async function confluent({ url, topic, type, schema, n, bytes }) {
  const library = require('@confluentinc/schemaregistry');
  const client = new library.SchemaRegistryClient({ baseURLs: [url] });
  const prefix = type[0] + type.slice(1).toLowerCase();
  const make = (role, config) => new library[prefix + role](client, library.SerdeType.VALUE, config);
  if (bytes) return make('Deserializer', {}).deserialize(topic, Buffer.from(bytes, 'hex'));
  if (type !== 'PROTOBUF') {
    await client.register(`${topic}-value`, { schemaType: type, schema });
    return make('Serializer', { useLatestVersion: true }).serialize(topic, { n });
  }
  const serializer = make('Serializer', { autoRegisterSchemas: true });
  const message = messageType(n);
  serializer.registry.add(message);
  return serializer.serialize(topic, require('@bufbuild/protobuf').create(message, { n }));
}

async function kafkajs({ url, topic, type, schema, n, bytes }) {
  const { SchemaRegistry } = require('@kafkajs/confluent-schema-registry');
  const registry = new SchemaRegistry({ host: url });
  if (bytes) return registry.decode(Buffer.from(bytes, 'hex'));
  const { id } = await registry.register({ type, schema }, { subject: `${topic}-value` });
  return registry.encode(id, { n });
}

async function main(run) {
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const result = await run(JSON.parse(line));
    console.log(Buffer.isBuffer(result) ? result.toString('hex') : String(result.n));
  }
  process.exit(0);
}

main({ confluent, kafkajs }[process.argv[2]]);

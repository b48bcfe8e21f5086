// SPDX-License-Identifier: Apache-2.0
// The reader for KafkaJS. Arguments: PACKAGE, and then those that readers.py describes.
const [library, broker, ...jobs] = process.argv.slice(2);
const { Kafka, logLevel } = require(library);

async function read(job) {
  const [topic, isolation, bytes, groupId] = job.split(",");
  const consumer = new Kafka({ brokers: [broker], logLevel: logLevel.ERROR, connectionTimeout: 30000 }).consumer({
    groupId,
    readUncommitted: isolation === "read_uncommitted",
    maxBytesPerPartition: Number(bytes),
    sessionTimeout: 300000,
    rebalanceTimeout: 300000,
  });
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({
    eachMessage: async ({ message }) => console.log(`${job} ${message.offset} ${message.key} ${message.value?.length ?? 0}`),
  });
}

for (const job of jobs) read(job).catch(console.error);

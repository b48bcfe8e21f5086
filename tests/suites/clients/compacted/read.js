// SPDX-License-Identifier: Apache-2.0
// The same as main.go, with KafkaJS.
const { Kafka, logLevel } = require("kafkajs");

async function main(broker, topic) {
  const consumer = new Kafka({ brokers: [broker], logLevel: logLevel.NOTHING }).consumer({ groupId: topic });
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({
    eachMessage: async ({ message }) => {
      console.log(message.offset);
      if (String(message.value) === "last") process.exit(0);
    },
  });
}

main(...process.argv.slice(2));

// SPDX-License-Identifier: Apache-2.0
// Testcontainers for Node.js, in each version that package.json names; see ../modules.py.
const { execSync } = require("node:child_process");
const fs = require("node:fs");
const { Kafka, logLevel } = require("kafkajs");

const image = process.argv[2];
const user = { name: "alice", password: "alice-secret" };

execSync(
  "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -addext subjectAltName=DNS:localhost " +
    "-keyout key.pem -out cert.pem 2>/dev/null && " +
    "openssl pkcs12 -export -inkey key.pem -in cert.pem -passout pass:changeit -out store.pfx",
);
const secure = {
  port: 9096,
  sasl: { mechanism: "SCRAM-SHA-512", user },
  keystore: { content: fs.readFileSync("store.pfx"), passphrase: "changeit" },
};

async function check(mode, container, withSasl) {
  const started = await container.start();
  try {
    const login = {
      ssl: { ca: [fs.readFileSync("cert.pem")] },
      sasl: { mechanism: "scram-sha-512", username: user.name, password: user.password },
    };
    const brokers = [`${started.getHost()}:${started.getMappedPort(withSasl ? secure.port : 9093)}`];
    const kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING, ...(withSasl ? login : {}) });
    const producer = kafka.producer();
    await producer.connect();
    await producer.send({ topic: "t", messages: [{ value: mode }] });
    await producer.disconnect();
    const consumer = kafka.consumer({ groupId: "g", maxWaitTimeInMs: 100 });
    await consumer.connect();
    await consumer.subscribe({ topic: "t", fromBeginning: true });
    const value = await new Promise((resolve) => consumer.run({ eachMessage: async (one) => resolve(one.message.value) }));
    await consumer.disconnect();
    console.log(`ok ${value}`);
  } finally {
    await started.stop();
  }
}

async function main() {
  for (const version of Object.keys(require("./package.json").dependencies).filter((name) => name !== "kafkajs")) {
    const { KafkaContainer } = require(version);
    const confluent7 = () => new KafkaContainer(`${image}:7.6.0`);
    await check(`${version} ZooKeeper`, confluent7());
    await check(`${version} KRaft`, confluent7().withKraft());
    // Version 10 does not look at the tag yet, and stays in ZooKeeper mode.
    await check(`${version} KRaft by the tag`, new KafkaContainer(`${image}:8.0.0`));
    await check(`${version} ZooKeeper with SASL`, confluent7().withSaslSslListener(secure), true);
    await check(`${version} KRaft with SASL`, confluent7().withKraft().withSaslSslListener(secure), true);
  }
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});

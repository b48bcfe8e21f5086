// SPDX-License-Identifier: Apache-2.0
// The client of ../driver.py with KafkaJS.
const { once } = require('node:events')
const { Kafka, CompressionTypes, Partitioners } = require('kafkajs')

const [mode, bootstrap, name, ...groups] = process.argv.slice(2)
const kafka = new Kafka({
  brokers: bootstrap.split(','),
  retry: { initialRetryTime: 100, maxRetryTime: 1000 },
  logCreator: () => ({ log }) => console.error(JSON.stringify(log)),
})

async function produce() {
  const retry = { retries: Number.MAX_SAFE_INTEGER }
  const producer = kafka.producer({ idempotent: true, retry, createPartitioner: Partitioners.DefaultPartitioner })
  await producer.connect()
  let partial = ''
  for await (const chunk of process.stdin) {
    const lines = (partial + chunk).split('\n')
    partial = lines.pop()
    // One partition for each call: a retry skips partitions that have moved to a broker which has answered already.
    for (const partition of new Set(lines.map(value => value % 6))) {
      const messages = lines.filter(value => value % 6 === partition).map(value => ({ value, partition }))
      await producer.send({ topic: 'numbers', messages, compression: CompressionTypes.GZIP })
    }
  }
  await producer.disconnect()
}

async function join(groupId) {
  const consumer = kafka.consumer({ groupId, sessionTimeout: 10000, heartbeatInterval: 500, maxWaitTimeInMs: 500 })
  consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || process.exit(1))
  consumer.on(consumer.events.COMMIT_OFFSETS, ({ payload }) => {
    for (const { partition, offset } of payload.topics.flatMap(topic => topic.partitions)) {
      console.log(`committed ${groupId} ${name} ${partition} ${offset}`)
    }
  })
  await consumer.connect()
  await consumer.subscribe({ topic: 'numbers', fromBeginning: true })
  await consumer.run({
    eachMessage: async ({ partition, message }) =>
      console.log(`record ${groupId} ${name} ${partition} ${message.offset} ${message.value}`),
  })
  return consumer
}

async function consume() {
  const consumers = await Promise.all(groups.map(join))
  await once(process.stdin.resume(), 'end')
  await Promise.all(consumers.map(consumer => consumer.disconnect()))
}

const main = mode === 'produce' ? produce : consume
main().then(() => process.exit(0))

// SPDX-License-Identifier: Apache-2.0
package ottla;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.AbortTransactionSpec;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.errors.ProducerFencedException;

/** Transactional producers, readers of committed records, and programs that are both. */
final class TransactionChecks {
    private static final int PARTITIONS = 3;
    private static final int TRANSACTIONS = 50;
    private static final int RECORDS = 20;
    private static final Map<String, String> COMMITTED = Map.of("isolation.level", "read_committed");

    private final Clients clients;

    TransactionChecks(Clients clients) {
        this.clients = clients;
    }

    void run(Checks checks) {
        checks.check("what is committed is read as a whole, what is aborted not at all", this::wholeOrNothing);
        checks.check("a producer with the same id fences the one before it", this::fence);
        checks.check("what is read and what is written of it are one transaction", this::transform);
        checks.check("the admin client finds a transaction that hangs, and aborts it", this::administer);
    }

    private KafkaProducer<byte[], byte[]> producer(String id) {
        KafkaProducer<byte[], byte[]> producer =
                clients.producer(Map.of("transactional.id", id, "linger.ms", "5", "batch.size", "200"));
        producer.initTransactions();
        return producer;
    }

    /** The values in all partitions, of which a reader of committed records sees those. */
    private List<String> committed(String topic) {
        List<String> values = new ArrayList<>();
        clients.readAll(Clients.partitions(topic, PARTITIONS), COMMITTED)
                .values().forEach(records -> records.forEach(record -> values.add(new String(record.value()))));
        return values;
    }

    private void wholeOrNothing() throws Exception {
        clients.topic("transactions", PARTITIONS, Map.of());
        try (var producer = producer("whole")) {
            for (int t = 0; t < TRANSACTIONS; t++) {
                producer.beginTransaction();
                for (int n = 0; n < RECORDS; n++) {
                    producer.send(new ProducerRecord<>("transactions", n % PARTITIONS, null, (t + "-" + n).getBytes()));
                }
                if (t % 3 == 2) {
                    producer.flush();
                    producer.abortTransaction();
                } else {
                    producer.commitTransaction();
                }
            }
        }
        readAgain();
    }

    /** Also after the broker was started again. */
    void readAgain() throws Exception {
        Checks.soon(() -> {
            Map<String, Integer> whole = new HashMap<>();
            for (String value : committed("transactions")) whole.merge(value.split("-")[0], 1, Integer::sum);
            int expected = 0;
            for (int t = 0; t < TRANSACTIONS; t++) {
                if (t % 3 == 2) continue;
                Checks.equal(RECORDS, whole.get("" + t), "records of transaction " + t);
                expected++;
            }
            Checks.equal(expected, whole.size(), "transactions that are read");
        });
    }

    private void fence() throws Exception {
        clients.topic("fenced", PARTITIONS, Map.of());
        try (var old = producer("fenced")) {
            old.beginTransaction();
            Checks.get(old.send(new ProducerRecord<>("fenced", 0, null, "old".getBytes())));
            try (var next = producer("fenced")) {
                next.beginTransaction();
                Checks.get(next.send(new ProducerRecord<>("fenced", 0, null, "new".getBytes())));
                next.commitTransaction();
                try {
                    old.commitTransaction();
                    throw new AssertionError("the fenced producer committed");
                } catch (ProducerFencedException | InvalidProducerEpochException expected) {
                    Checks.soon(() -> Checks.equal(List.of("new"), committed("fenced"), "committed records"));
                }
            }
        }
    }

    /** Numbers go from one topic to another by members of a group, one of which gives up every third of its tries. */
    private void transform() throws Exception {
        Set<TopicPartition> source = clients.topic("source", PARTITIONS, Map.of());
        clients.topic("sink", PARTITIONS, Map.of());
        int count = 600;
        try (var producer = clients.producer(Map.of())) {
            for (int n = 0; n < count; n++) {
                producer.send(new ProducerRecord<>("source", n % PARTITIONS, null, ("" + n).getBytes()));
            }
        }
        Map<String, String> settings = new HashMap<>(COMMITTED);
        settings.putAll(Map.of("group.id", "transformers", "auto.offset.reset", "earliest", "max.poll.records", "25",
                "group.protocol", "classic"));
        try (var consumer = clients.consumer(settings); var producer = producer("transformer")) {
            consumer.subscribe(List.of("source"));
            long deadline = System.nanoTime() + Duration.ofSeconds(Checks.LIMIT_SECONDS).toNanos();
            int tries = 0;
            for (int done = 0; done < count;) {
                Checks.that(System.nanoTime() < deadline, "only " + done + " of " + count + " were transformed");
                ConsumerRecords<byte[], byte[]> records = consumer.poll(Duration.ofMillis(500));
                if (records.isEmpty()) continue;
                boolean commits = ++tries % 3 != 0;
                transform(records, producer, consumer, commits);
                if (commits) done += records.count();
            }
        }
        Checks.soon(() -> {
            List<String> written = committed("sink");
            Checks.equal(count, written.size(), "records written");
            Checks.equal(count, (int) written.stream().distinct().count(), "different records");
        });
        var offsets = Checks.get(clients.admin.listConsumerGroupOffsets("transformers").partitionsToOffsetAndMetadata());
        Checks.equal(source, offsets.keySet(), "partitions with an offset");
        Checks.equal((long) count, offsets.values().stream().mapToLong(OffsetAndMetadata::offset).sum(), "offsets");
    }

    private static void transform(
            ConsumerRecords<byte[], byte[]> records,
            KafkaProducer<byte[], byte[]> producer,
            KafkaConsumer<byte[], byte[]> consumer,
            boolean commits) {
        Map<TopicPartition, OffsetAndMetadata> first = new HashMap<>();
        Map<TopicPartition, OffsetAndMetadata> next = new HashMap<>();
        producer.beginTransaction();
        for (ConsumerRecord<byte[], byte[]> record : records) {
            TopicPartition partition = new TopicPartition(record.topic(), record.partition());
            first.putIfAbsent(partition, new OffsetAndMetadata(record.offset()));
            next.put(partition, new OffsetAndMetadata(record.offset() + 1));
            producer.send(new ProducerRecord<>("sink", record.partition(), null, record.value()));
        }
        producer.sendOffsetsToTransaction(next, consumer.groupMetadata());
        if (commits) {
            producer.commitTransaction();
        } else {
            producer.abortTransaction();
            first.forEach((partition, offset) -> consumer.seek(partition, offset.offset()));
        }
    }

    private void administer() throws Exception {
        TopicPartition partition = clients.topic("hanging", 1, Map.of()).iterator().next();
        try (var producer = producer("hanging")) {
            producer.beginTransaction();
            Checks.get(producer.send(new ProducerRecord<>("hanging", 0, null, "never".getBytes())));
            Checks.that(Checks.get(clients.admin.listTransactions().all()).stream()
                    .anyMatch(one -> one.transactionalId().equals("hanging") && one.state() == TransactionState.ONGOING),
                    "the transaction is listed");
            TransactionDescription described =
                    Checks.get(clients.admin.describeTransactions(List.of("hanging")).description("hanging"));
            Checks.equal(Set.of(partition), described.topicPartitions(), "its partitions");
            var writer = Checks.get(clients.admin.describeProducers(List.of(partition)).partitionResult(partition))
                    .activeProducers().get(0);
            Checks.equal(described.producerId(), writer.producerId(), "its producer");
            Checks.get(clients.admin.abortTransaction(new AbortTransactionSpec(partition, writer.producerId(),
                    (short) writer.producerEpoch(), writer.coordinatorEpoch().orElse(0))).all());
            try (var consumer = clients.consumer(COMMITTED)) {
                Checks.soon(() -> Checks.equal(2L, consumer.endOffsets(Set.of(partition)).get(partition), "stable end"));
            }
            producer.close(Duration.ZERO);
        }
    }
}

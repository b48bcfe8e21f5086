// SPDX-License-Identifier: Apache-2.0
package ottla;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.RangeAssignor;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.serialization.StringDeserializer;

/** A member that reads or copies. It recovers from a commit that a rebalance made fail, and from no other error. */
final class Member {
    private final String name;
    private final String group;
    private final KafkaConsumer<String, String> consumer;
    private final KafkaProducer<String, String> producer;
    private volatile boolean ending = false;
    private int transactions = 0;

    static AutoCloseable start(String bootstrap, String name, String group) {
        Member member = new Member(bootstrap, name, group);
        new Thread(member::run, group).start();
        return () -> member.ending = true;
    }

    private Member(String bootstrap, String name, String group) {
        this.name = name;
        this.group = group;
        Map<String, Object> settings = new HashMap<>(Map.of("bootstrap.servers", bootstrap, "group.id", group,
                "enable.auto.commit", false, "auto.offset.reset", "earliest", "isolation.level", "read_committed"));
        if (group.endsWith("-consumer")) {
            settings.put("group.protocol", "consumer");
        } else {
            Class<?> assignor = group.endsWith("-eager") ? RangeAssignor.class : CooperativeStickyAssignor.class;
            settings.putAll(Map.of("group.protocol", "classic", "partition.assignment.strategy", assignor.getName(),
                    "session.timeout.ms", 10_000, "heartbeat.interval.ms", 500));
        }
        consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        producer = group.startsWith("copy-")
                ? Client.producer(Map.of("bootstrap.servers", bootstrap, "transactional.id", group + "-" + name))
                : null;
    }

    private void run() {
        try (consumer; producer) {
            if (producer != null) producer.initTransactions();
            consumer.subscribe(List.of(Client.TOPIC));
            while (!ending) {
                ConsumerRecords<String, String> records = consumer.poll(Duration.ofMillis(200));
                if (records.isEmpty()) continue;
                records.forEach(one -> Client.say("record", group, name, one.partition(), one.offset(), one.value()));
                if (producer == null ? commit(records) : copy(records)) continue;
                records.partitions().forEach(one -> consumer.seek(one, records.records(one).get(0).offset()));
            }
        }
    }

    private boolean commit(ConsumerRecords<String, String> records) {
        try {
            consumer.commitSync(records.nextOffsets());
        } catch (CommitFailedException | RebalanceInProgressException problem) {
            System.err.println(group + ": " + problem);
            return false;
        }
        records.nextOffsets().forEach((one, end) -> Client.say("committed", group, name, one.partition(), end.offset()));
        return true;
    }

    private boolean copy(ConsumerRecords<String, String> records) {
        boolean aborts = ++transactions % 5 == 0;
        producer.beginTransaction();
        try {
            for (var one : records) {
                producer.send(new ProducerRecord<>(group, one.partition(), null, aborts ? "aborted" : one.value()));
            }
            producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
            producer.flush();
            if (!aborts) {
                producer.commitTransaction();
                return true;
            }
        } catch (CommitFailedException problem) {
            System.err.println(group + ": " + problem);
        }
        producer.abortTransaction();
        return false;
    }
}

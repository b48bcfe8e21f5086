// SPDX-License-Identifier: Apache-2.0
// The Java clients of a chaos run. Arguments, input and output are those of workload.py.
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public record Workload(String bootstrap, String topic, int partitions, int rate, long seed, boolean impatient) {
    private static volatile boolean stopping;

    public static void main(String[] words) throws Exception {
        var workload = new Workload(words[0], words[1], Integer.parseInt(words[2]), Integer.parseInt(words[3]),
                                    Long.parseLong(words[4]), !words[5].equals("default"));
        Thread.setDefaultUncaughtExceptionHandler((thread, problem) -> say("error", thread.getName(), problem));
        workload.start("java-produce", workload::produce);
        workload.start("java-transact", workload::transact);
        workload.start("java-consume", workload::consume);
        while (System.in.read() >= 0) stopping = true;
        System.exit(0);
    }

    private static void say(Object... words) {
        System.out.println(Stream.of(words).map(String::valueOf).collect(Collectors.joining(" ")));
    }

    private static void retry(Runnable call) {
        while (true) {
            try {
                call.run();
                return;
            } catch (TimeoutException problem) {
                System.err.println(problem);
            }
        }
    }

    private void start(String name, BiConsumer<String, Random> client) {
        new Thread(() -> client.accept(name, new Random(seed + name.hashCode())), name).start();
    }

    private Map<String, Object> settings(String name, Map<String, Object> own, Map<String, Object> tuned) {
        var all = new HashMap<>(own);
        all.putAll(Map.of("bootstrap.servers", bootstrap, "client.id", name));
        if (impatient) {
            all.putAll(Map.of("request.timeout.ms", 4000, "metadata.max.age.ms", 5000, "metric.reporters", ""));
            all.putAll(tuned);
        }
        return all;
    }

    private KafkaProducer<String, String> producer(String name, Map<String, Object> own, Map<String, Object> tuned) {
        return new KafkaProducer<>(settings(name, own, tuned), new StringSerializer(), new StringSerializer());
    }

    private KafkaConsumer<String, String> consumer(String name, Map<String, Object> own, Map<String, Object> tuned) {
        return new KafkaConsumer<>(settings(name, own, tuned), new StringDeserializer(), new StringDeserializer());
    }

    private void send(KafkaProducer<String, String> producer, String value, Random chance, int transaction) {
        int partition = chance.nextInt(partitions);
        say("send", value, partition, transaction);
        producer.send(new ProducerRecord<>(topic, partition, null, value), (stored, problem) -> {
            if (problem == null) say("ack", value, stored.offset());
            else if (transaction == 0) say("error", value, problem);
        });
        LockSupport.parkNanos(1_000_000_000L / rate);
    }

    private void produce(String name, Random chance) {
        // With more in flight a batch at a deposed leader falls out of the last five: docs/CLIENTS.md.
        try (var producer = producer(name, Map.of(), Map.of("delivery.timeout.ms", 300_000,
                                                            "max.in.flight.requests.per.connection", 1))) {
            boolean last = false;
            for (int sequence = 1; !last; sequence++) {
                last = stopping;
                send(producer, name + ":" + sequence, chance, 0);
            }
        }
        say("done", name);
    }

    private void transact(String name, Random chance) {
        var group = consumer(name, Map.of("group.id", name), Map.of()).groupMetadata();
        KafkaProducer<String, String> producer = null;
        for (int number = 1, sequence = 1; ; number++) {
            boolean last = stopping;
            if (producer == null) {
                producer = producer(name, Map.of("transactional.id", name), Map.of());
                retry(producer::initTransactions);
            }
            try {
                producer.beginTransaction();
                for (int left = chance.nextInt(5); left >= 0; left--) {
                    send(producer, name + ":" + sequence++, chance, number);
                }
                var offsets = Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(number));
                producer.sendOffsetsToTransaction(offsets, group);
                if (chance.nextDouble() < 0.8) {
                    say("commit", name, number);
                    retry(producer::commitTransaction);
                    say("committed", name, number);
                    if (last) break;
                    continue;
                }
            } catch (KafkaException problem) {
                System.err.println(name + " " + number + " " + problem);
            }
            try {
                retry(producer::abortTransaction);
                say("aborted", name, number);
            } catch (KafkaException | IllegalStateException fenced) {
                System.err.println(name + " " + number + " " + fenced);
                producer.close(Duration.ZERO);
                producer = null;
            }
        }
        say("done", name);
    }

    private void consume(String name, Random unused) {
        var consumer = consumer(name, Map.of("group.id", "readers", "auto.offset.reset", "earliest",
                                             "isolation.level", "read_committed"),
                                Map.of("session.timeout.ms", 10_000));
        consumer.subscribe(List.of(topic), new ConsumerRebalanceListener() {
            @Override public void onPartitionsAssigned(Collection<TopicPartition> assigned) { say("assign", name); }
            @Override public void onPartitionsRevoked(Collection<TopicPartition> revoked) {}
        });
        while (true) {
            for (var found : consumer.poll(Duration.ofSeconds(1))) {
                say("poll", name, found.partition(), found.offset(), found.value());
            }
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
// The clients of the row `everything`: a producer at a fixed rate with lz4, random keys and idempotence, and the one
// consumer of a group, which commits after every poll.
//
//   arguments         a file of client properties, a file with a record's value on each line, and an empty topic
//   standard input    a line "RATE SECONDS" for each step; its end starts the final check
//   standard output   a line of JSON after each step
//
// The load is an open loop. A record carries the time at which it was due, so a sender that is held up hides no latency.
// A step ends when all its records have arrived, so no backlog passes from one step to the next.
// A record that fails, is missing or arrives twice ends the process with exit code 1.
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.HdrHistogram.Histogram;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

public final class EndToEnd {
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
    private static final int WAIT_LIMIT_SECONDS = 150;
    // More commits than this would queue in the client, in front of the heartbeats, until the group rebalances.
    private static final int MAX_COMMITS_IN_FLIGHT = 100;

    private final Properties properties = new Properties();
    private final String topic;
    private final List<byte[]> values;
    private final KafkaProducer<byte[], byte[]> producer;
    private final Thread member = new Thread(this::consume);
    private final Random random = new Random(1);
    private final AtomicInteger acknowledged = new AtomicInteger();
    private final AtomicInteger commitsInFlight = new AtomicInteger();
    private final AtomicInteger commits = new AtomicInteger();
    // Both are guarded by `this`. The histogram holds the nanoseconds of the current step.
    private final BitSet arrived = new BitSet();
    private final Histogram latencies = new Histogram(3);
    private volatile boolean isAssigned;
    private volatile boolean isStopping;
    private volatile long stored;
    private int sent;

    private EndToEnd(Path propertiesFile, Path valuesFile, String topic) throws Exception {
        this.topic = topic;
        try (var reader = Files.newBufferedReader(propertiesFile)) {
            properties.load(reader);
        }
        values = Files.readAllLines(valuesFile).stream().map(String::getBytes).toList();
        producer = new KafkaProducer<>(with(Map.of("compression.type", "lz4", "enable.idempotence", true)),
                new ByteArraySerializer(), new ByteArraySerializer());
    }

    private Properties with(Map<String, Object> more) {
        Properties all = new Properties();
        all.putAll(properties);
        all.putAll(more);
        return all;
    }

    private static void fail(String why) {
        System.err.println("EndToEnd: " + why);
        Runtime.getRuntime().halt(1);
    }

    private static void waitUntil(String what, BooleanSupplier condition) throws InterruptedException {
        long deadline = System.nanoTime() + WAIT_LIMIT_SECONDS * SECOND;
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - deadline > 0) fail("gave up waiting until " + what);
            Thread.sleep(10);
        }
    }

    private void consume() {
        Properties config = with(Map.of("group.id", topic, "enable.auto.commit", false, "auto.offset.reset", "earliest"));
        Map<TopicPartition, OffsetAndMetadata> uncommitted = new HashMap<>();
        try (var consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.subscribe(List.of(topic));
            while (!isStopping) {
                ConsumerRecords<byte[], byte[]> records = consumer.poll(Duration.ofMillis(100));
                long now = System.nanoTime();
                records.forEach(record -> receive(ByteBuffer.wrap(record.value()), now));
                uncommitted.putAll(records.nextOffsets());
                if (!uncommitted.isEmpty() && commitsInFlight.get() < MAX_COMMITS_IN_FLIGHT) {
                    commitsInFlight.incrementAndGet();
                    consumer.commitAsync(Map.copyOf(uncommitted), (offsets, error) -> {
                        if (error == null) commits.incrementAndGet();
                        commitsInFlight.decrementAndGet();
                    });
                    uncommitted.clear();
                }
                isAssigned = !consumer.assignment().isEmpty();
            }
            stored = consumer.endOffsets(consumer.assignment()).values().stream().mapToLong(end -> end).sum();
        }
    }

    private synchronized void receive(ByteBuffer value, long now) {
        int sequence = value.getInt();
        if (arrived.get(sequence)) fail("record " + sequence + " arrived twice");
        arrived.set(sequence);
        latencies.recordValue(now - value.getLong());
    }

    private synchronized boolean haveArrived(int records) {
        return latencies.getTotalCount() == records;
    }

    private synchronized String takeFigures() {
        String figures = "{\"records\": " + latencies.getTotalCount()
                + ", \"p50_ms\": " + latencies.getValueAtPercentile(50) / 1e6
                + ", \"p99_ms\": " + latencies.getValueAtPercentile(99) / 1e6 + "}";
        latencies.reset();
        return figures;
    }

    private String runStep(int rate, int seconds) throws Exception {
        int records = Math.multiplyExact(rate, seconds);
        byte[] key = new byte[8];  // send() has copied it when it returns.
        long began = System.nanoTime();
        for (int i = 0; i < records; i++) {
            long due = began + i * SECOND / rate;
            while (due - System.nanoTime() > 0) LockSupport.parkNanos(due - System.nanoTime());
            random.nextBytes(key);
            byte[] line = values.get(sent % values.size());
            byte[] value = ByteBuffer.allocate(12 + line.length).putInt(sent).putLong(due).put(line).array();
            producer.send(new ProducerRecord<>(topic, key, value), (metadata, error) -> {
                if (error != null) fail("a record was not acknowledged: " + error);
                acknowledged.incrementAndGet();
            });
            sent = Math.incrementExact(sent);
        }
        waitUntil("all records have arrived", () -> haveArrived(records) && acknowledged.get() == sent);
        waitUntil("all offset commits have a response", () -> commitsInFlight.get() == 0);
        if (commits.getAndSet(0) == 0) fail("no offset commit succeeded");
        return takeFigures();
    }

    /** The log end offsets would show a duplicate that the consumer has not reached yet. */
    private void finish() throws Exception {
        producer.close();
        isStopping = true;
        member.join();
        if (stored != sent || arrived.cardinality() != sent || arrived.length() != sent) {
            fail(sent + " records were sent, " + stored + " were stored, and " + arrived.cardinality() + " arrived");
        }
    }

    public static void main(String[] arguments) throws Exception {
        Thread.setDefaultUncaughtExceptionHandler((thread, problem) -> {
            problem.printStackTrace();
            fail(thread.getName() + " failed: " + problem);
        });
        EndToEnd clients = new EndToEnd(Path.of(arguments[0]), Path.of(arguments[1]), arguments[2]);
        clients.member.start();
        clients.producer.partitionsFor(clients.topic);
        waitUntil("the group has its partitions", () -> clients.isAssigned);
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            String[] words = line.split(" ");
            System.out.println(clients.runStep(Integer.parseInt(words[0]), Integer.parseInt(words[1])));
        }
        clients.finish();
    }
}

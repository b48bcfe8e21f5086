// SPDX-License-Identifier: Apache-2.0
// The clients of end_to_end.py: producers at a fixed rate, and one consumer group, on a new topic with three replicas.
//
//   arguments         NAME=VALUE for servers, topic, partitions, producers, consumers and keyed; config.NAME=VALUE for the topic
//   standard input    a line "RATE SECONDS" for each step; its end starts the final check
//   standard output   a line of JSON when the group is ready, and one after each step
//
// The load is an open loop. A record carries the time at which it was due, so a sender that is held up hides no latency.
// A step ends when all its records have arrived, so no backlog passes from the warm-up to the timed step.
// A record that fails, is missing or arrives twice ends the process with exit code 1.
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.HdrHistogram.Histogram;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

public final class EndToEnd {
    private static final int RECORD_BYTES = 1024;
    private static final int REPLICAS = 3;
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
    private static final long INTERVAL = 10 * SECOND;
    private static final int WAIT_LIMIT_SECONDS = 150;
    // More commits than this would queue in the client, in front of the heartbeats, until the group rebalances.
    private static final int MAX_COMMITS_IN_FLIGHT = 100;

    /** What happened in one step. Times are System.nanoTime(), and the histograms hold nanoseconds. */
    private static final class Step {
        final long began = System.nanoTime();
        private final Histogram endToEnd = new Histogram(3);
        private final Histogram produce = new Histogram(3);
        private final Histogram commit = new Histogram(3);
        private final Map<Long, Histogram> intervals = new HashMap<>();
        private long lastArrival;
        private long polls;
        private long failedCommits;

        synchronized void acknowledged(long due, long now) {
            produce.recordValue(now - due);
        }

        synchronized void arrived(long due, long now) {
            endToEnd.recordValue(now - due);
            intervals.computeIfAbsent((due - began) / INTERVAL, number -> new Histogram(3)).recordValue(now - due);
            lastArrival = now;
        }

        synchronized void polled() {
            polls++;
        }

        synchronized void committed(long nanoseconds, boolean failed) {
            if (failed) failedCommits++;
            else commit.recordValue(nanoseconds);
        }

        synchronized boolean isComplete(long records) {
            return endToEnd.getTotalCount() == records && produce.getTotalCount() == records;
        }

        synchronized String progress() {
            return produce.getTotalCount() + " were acknowledged, and " + endToEnd.getTotalCount() + " arrived";
        }

        synchronized Map<String, Number> figures(int plannedSeconds) {
            if (commit.getTotalCount() == 0) fail("no offset commit succeeded");
            double seconds = Math.max(plannedSeconds, (double) (lastArrival - began) / SECOND);
            Map<String, Number> figures = new LinkedHashMap<>();
            figures.put("records/s", endToEnd.getTotalCount() / seconds);
            figures.put("p50 ms", milliseconds(endToEnd, 50));
            figures.put("p99 ms", milliseconds(endToEnd, 99));
            figures.put("p99.9 ms", milliseconds(endToEnd, 99.9));
            figures.put("max ms", milliseconds(endToEnd, 100));
            figures.put("p99 ms of the worst 10 s",
                    intervals.values().stream().mapToDouble(one -> milliseconds(one, 99)).max().orElseThrow());
            figures.put("produce p50 ms", milliseconds(produce, 50));
            figures.put("produce p99 ms", milliseconds(produce, 99));
            figures.put("polls/s", polls / seconds);
            figures.put("commits/s", commit.getTotalCount() / seconds);
            figures.put("commit p99 ms", milliseconds(commit, 99));
            figures.put("failed commits", failedCommits);
            return figures;
        }

        private static double milliseconds(Histogram histogram, double percentile) {
            return histogram.getValueAtPercentile(percentile) / 1e6;
        }
    }

    private final Map<String, String> options;
    private final String topic;
    private final int partitions;
    private final Admin admin;
    private final List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>();
    private final List<Member> members = new ArrayList<>();
    private final Random random = new Random(1);
    private final BitSet arrived = new BitSet();
    private volatile Step step = new Step();
    private volatile boolean stopping;
    private int sent;

    /** A consumer of the group, with its thread. */
    private final class Member extends Thread {
        volatile int assigned;
        private final AtomicInteger commitsInFlight = new AtomicInteger();
        private final Map<TopicPartition, OffsetAndMetadata> uncommitted = new HashMap<>();

        @Override
        public void run() {
            Map<String, Object> config = Map.of("bootstrap.servers", options.get("servers"), "group.id", topic,
                    "enable.auto.commit", false, "auto.offset.reset", "earliest");
            try (var consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
                consumer.subscribe(List.of(topic));
                while (!stopping) {
                    ConsumerRecords<byte[], byte[]> records = consumer.poll(Duration.ofMillis(100));
                    long now = System.nanoTime();
                    if (!records.isEmpty()) step.polled();
                    records.forEach(record -> receive(record.value(), now));
                    uncommitted.putAll(records.nextOffsets());
                    commit(consumer);
                    assigned = consumer.assignment().size();
                }
            }
        }

        private void commit(KafkaConsumer<byte[], byte[]> consumer) {
            if (uncommitted.isEmpty() || commitsInFlight.get() >= MAX_COMMITS_IN_FLIGHT) return;
            long began = System.nanoTime();
            Step current = step;
            commitsInFlight.incrementAndGet();
            consumer.commitAsync(Map.copyOf(uncommitted), (offsets, error) -> {
                current.committed(System.nanoTime() - began, error != null);
                commitsInFlight.decrementAndGet();
            });
            uncommitted.clear();
        }
    }

    private EndToEnd(Map<String, String> options) {
        this.options = options;
        topic = options.get("topic");
        partitions = Integer.parseInt(options.get("partitions"));
        admin = Admin.create(Map.of("bootstrap.servers", options.get("servers")));
    }

    private static void fail(String why) {
        System.err.println("EndToEnd: " + why);
        Runtime.getRuntime().halt(1);
    }

    /** Returns false if the condition is still false at the limit. A broker that lacks the topic's metadata is tried again. */
    private static boolean becomesTrue(Callable<Boolean> condition) throws Exception {
        long deadline = System.nanoTime() + WAIT_LIMIT_SECONDS * SECOND;
        while (System.nanoTime() - deadline < 0) {
            try {
                if (condition.call()) return true;
            } catch (ExecutionException problem) {
                if (!(problem.getCause() instanceof RetriableException)) throw problem;
            }
            Thread.sleep(50);
        }
        return false;
    }

    private long underReplicatedPartitions() throws Exception {
        return admin.describeTopics(Set.of(topic)).allTopicNames().get().get(topic).partitions().stream()
                .filter(partition -> partition.isr().size() < REPLICAS).count();
    }

    private long storedRecords() throws Exception {
        Map<TopicPartition, OffsetSpec> ends = new HashMap<>();
        for (int i = 0; i < partitions; i++) ends.put(new TopicPartition(topic, i), OffsetSpec.latest());
        return admin.listOffsets(ends).all().get().values().stream().mapToLong(end -> end.offset()).sum();
    }

    private void createTopic() throws Exception {
        if (!becomesTrue(() -> admin.describeCluster().nodes().get().size() == REPLICAS)) fail("a broker did not register");
        Map<String, String> config = new HashMap<>(Map.of("min.insync.replicas", "2"));
        options.forEach((name, value) -> {
            if (name.startsWith("config.")) config.put(name.substring("config.".length()), value);
        });
        admin.createTopics(List.of(new NewTopic(topic, partitions, (short) REPLICAS).configs(config))).all().get();
        if (!becomesTrue(() -> underReplicatedPartitions() == 0 && storedRecords() == 0)) fail("the topic did not come up");
    }

    private void startClients() throws Exception {
        for (int i = 0; i < Integer.parseInt(options.get("consumers")); i++) members.add(new Member());
        members.forEach(Thread::start);
        Map<String, Object> config = Map.of("bootstrap.servers", options.get("servers"), "acks", "all", "linger.ms", 1);
        for (int i = 0; i < Integer.parseInt(options.get("producers")); i++) {
            producers.add(new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer()));
        }
        producers.forEach(producer -> producer.partitionsFor(topic));
        boolean isStable = becomesTrue(() -> members.stream().allMatch(member -> member.assigned > 0)
                && members.stream().mapToInt(member -> member.assigned).sum() == partitions);
        if (!isStable) fail("the group did not get its partitions");
    }

    private void receive(byte[] value, long now) {
        if (value.length != RECORD_BYTES) fail("a record of " + value.length + " bytes arrived");
        ByteBuffer fields = ByteBuffer.wrap(value);
        int sequence = fields.getInt();
        synchronized (arrived) {
            if (arrived.get(sequence)) fail("record " + sequence + " arrived twice");
            arrived.set(sequence);
        }
        step.arrived(fields.getLong(), now);
    }

    private Map<String, Number> runStep(int rate, int seconds) throws Exception {
        boolean isKeyed = Boolean.parseBoolean(options.get("keyed"));
        int records = Math.multiplyExact(rate, seconds);
        // send() has copied the key and the value when it returns.
        byte[] value = new byte[RECORD_BYTES];
        byte[] key = isKeyed ? new byte[8] : null;
        random.nextBytes(value);
        Step current = new Step();
        step = current;
        for (int i = 0; i < records; i++) {
            long due = current.began + i * SECOND / rate;
            while (due - System.nanoTime() > 0) LockSupport.parkNanos(due - System.nanoTime());
            if (isKeyed) random.nextBytes(key);
            ByteBuffer.wrap(value).putInt(sent).putLong(due);
            producers.get(sent % producers.size()).send(new ProducerRecord<>(topic, key, value), (metadata, error) -> {
                if (error != null) fail("a record was not acknowledged: " + error);
                current.acknowledged(due, System.nanoTime());
            });
            sent = Math.incrementExact(sent);
        }
        if (!becomesTrue(() -> current.isComplete(records))) fail("of " + records + " records, " + current.progress());
        // A commit that is still in flight would otherwise be missing from the step's figures.
        if (!becomesTrue(() -> members.stream().allMatch(member -> member.commitsInFlight.get() == 0))) {
            fail("offset commits got no response");
        }
        Map<String, Number> figures = current.figures(seconds);
        figures.put("under-replicated at the end", underReplicatedPartitions());
        return figures;
    }

    /** The log end offsets would show a duplicate that the consumers have not reached yet. */
    private void finish() throws Exception {
        producers.forEach(KafkaProducer::close);
        long stored = storedRecords();
        stopping = true;
        for (Member member : members) member.join();
        admin.close();
        if (stored != sent || arrived.cardinality() != sent || arrived.length() != sent) {
            fail(sent + " records were sent, " + stored + " were stored, and " + arrived.cardinality() + " arrived");
        }
    }

    private static void print(Map<String, Number> figures) {
        System.out.println(figures.entrySet().stream().map(one -> "\"" + one.getKey() + "\": " + one.getValue())
                .collect(Collectors.joining(", ", "{", "}")));
    }

    public static void main(String[] arguments) throws Exception {
        Thread.setDefaultUncaughtExceptionHandler((thread, problem) -> {
            problem.printStackTrace();
            fail(thread.getName() + " failed: " + problem);
        });
        Map<String, String> options = new HashMap<>();
        for (String argument : arguments) {
            String[] pair = argument.split("=", 2);
            options.put(pair[0], pair[1]);
        }
        EndToEnd driver = new EndToEnd(options);
        driver.createTopic();
        driver.startClients();
        print(Map.of());
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            String[] words = line.split(" ");
            print(driver.runStep(Integer.parseInt(words[0]), Integer.parseInt(words[1])));
        }
        driver.finish();
    }
}

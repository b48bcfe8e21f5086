// SPDX-License-Identifier: Apache-2.0
package ottla;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.GroupNotEmptyException;
import org.apache.kafka.common.errors.RebalanceInProgressException;

/** Consumers in groups of the classic protocol, eager and cooperative: who reads what, and what they leave behind. */
final class GroupChecks {
    private static final int RECORDS = 900;
    private static final int PARTITIONS = 6;
    private static final String PACKAGE = "org.apache.kafka.clients.consumer.";
    static final List<String> ASSIGNORS = List.of("RangeAssignor", "CooperativeStickyAssignor");

    private final Clients clients;

    GroupChecks(Clients clients) {
        this.clients = clients;
    }

    void run(Checks checks) {
        for (String assignor : ASSIGNORS) {
            checks.check("three members share six partitions by " + assignor, () -> share(assignor));
        }
        checks.check("a static member comes back without a rebalance", this::comeBack);
        checks.check("the admin client lists, describes, changes and deletes groups", this::administer);
    }

    private KafkaConsumer<byte[], byte[]> member(String group, String assignor, Map<String, String> more) {
        Map<String, String> settings = new HashMap<>(Map.of("group.id", group, "auto.offset.reset", "earliest",
                "partition.assignment.strategy", PACKAGE + assignor, "session.timeout.ms", "10000",
                "heartbeat.interval.ms", "300", "group.protocol", "classic"));
        settings.putAll(more);
        KafkaConsumer<byte[], byte[]> consumer = clients.consumer(settings);
        consumer.subscribe(List.of(topicOf(assignor)));
        return consumer;
    }

    private static String topicOf(String assignor) {
        return "shared-" + assignor;
    }

    private static String groupOf(String assignor) {
        return "group-" + assignor;
    }

    private void write(String topic, int first) throws Exception {
        try (var producer = clients.producer(Map.of())) {
            for (int n = first; n < first + RECORDS; n++) {
                producer.send(new ProducerRecord<>(topic, n % PARTITIONS, null, ("" + n).getBytes()));
            }
        }
    }

    /** Members come one after another and go again; every record is read once and committed. */
    private void share(String assignor) throws Exception {
        clients.topic(topicOf(assignor), PARTITIONS, Map.of());
        List<KafkaConsumer<byte[], byte[]>> members = new ArrayList<>();
        List<String> read = new ArrayList<>();
        try {
            for (int count = 1; count <= 3; count++) {
                members.add(member(groupOf(assignor), assignor, Map.of()));
                balance(members, read);
            }
            write(topicOf(assignor), 0);
            readAll(members, read, RECORDS);
            members.remove(2).close();
            balance(members, read);
            write(topicOf(assignor), RECORDS);
            readAll(members, read, 2 * RECORDS);
        } finally {
            members.forEach(KafkaConsumer::close);
        }
        Checks.equal(2 * RECORDS, new HashSet<>(read).size(), "different records");
        Checks.equal(2 * RECORDS, read.size(), "records read");
        Checks.equal(2L * RECORDS, committed(groupOf(assignor)), "sum of the committed offsets");
    }

    private static void pollOnce(KafkaConsumer<byte[], byte[]> member, List<String> read) {
        member.poll(Duration.ofMillis(50)).forEach(record -> read.add(new String(record.value())));
        member.commitSync();
    }

    /** Until each has its part and no partition is left or owned twice. */
    private static void balance(List<KafkaConsumer<byte[], byte[]>> members, List<String> read) {
        long deadline = System.nanoTime() + Duration.ofSeconds(Checks.LIMIT_SECONDS).toNanos();
        while (true) {
            for (var member : members) pollWhileRebalancing(member, read);
            List<Integer> sizes = members.stream().map(member -> member.assignment().size()).toList();
            Set<TopicPartition> owned =
                    members.stream().flatMap(member -> member.assignment().stream()).collect(Collectors.toSet());
            int all = sizes.stream().mapToInt(Integer::intValue).sum();
            if (owned.size() == PARTITIONS && all == PARTITIONS && !sizes.contains(0)) return;
            Checks.that(System.nanoTime() < deadline, "the members own " + sizes);
        }
    }

    private static void pollWhileRebalancing(KafkaConsumer<byte[], byte[]> member, List<String> read) {
        try {
            pollOnce(member, read);
        } catch (RebalanceInProgressException | CommitFailedException rebalancing) {
            // What it had read before is committed: nothing new comes while the group is balanced.
            return;
        }
    }

    private static void readAll(List<KafkaConsumer<byte[], byte[]>> members, List<String> read, int count) {
        long deadline = System.nanoTime() + Duration.ofSeconds(Checks.LIMIT_SECONDS).toNanos();
        while (read.size() < count) {
            for (var member : members) pollOnce(member, read);
            Checks.that(System.nanoTime() < deadline, "only " + read.size() + " of " + count + " records came");
        }
    }

    private long committed(String group) throws Exception {
        Map<TopicPartition, OffsetAndMetadata> offsets =
                Checks.get(clients.admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata());
        return offsets.values().stream().mapToLong(OffsetAndMetadata::offset).sum();
    }

    /** After the broker was started again: offsets are in place, and a new member has nothing to read. */
    void readAgain(String assignor) throws Exception {
        Checks.soon(() -> Checks.equal(2L * RECORDS, committed(groupOf(assignor)), "sum of the committed offsets"));
        List<String> read = new ArrayList<>();
        try (var member = member(groupOf(assignor), assignor, Map.of())) {
            balance(List.of(member), read);
            pollOnce(member, read);
        }
        Checks.equal(List.of(), read, "records that were read before");
    }

    private void comeBack() throws Exception {
        String assignor = ASSIGNORS.get(0);
        Map<String, String> fixed = Map.of("group.instance.id", "one");
        List<String> read = new ArrayList<>();
        try (var other = member("static", assignor, Map.of("group.instance.id", "two"))) {
            int generation;
            try (var member = member("static", assignor, fixed)) {
                balance(List.of(member, other), read);
                generation = other.groupMetadata().generationId();
            }
            try (var member = member("static", assignor, fixed)) {
                balance(List.of(member, other), read);
                Checks.equal(generation, other.groupMetadata().generationId(), "generation");
                Checks.equal(generation, member.groupMetadata().generationId(), "generation");
            }
        }
    }

    private void administer() throws Exception {
        String group = "administered";
        TopicPartition partition = new TopicPartition(topicOf(ASSIGNORS.get(0)), 0);
        try (var member = member(group, ASSIGNORS.get(0), Map.of())) {
            balance(List.of(member), new ArrayList<>());
            ConsumerGroupDescription described =
                    Checks.get(clients.admin.describeConsumerGroups(List.of(group)).describedGroups().get(group));
            Checks.equal(GroupState.STABLE, described.groupState(), "state");
            Checks.equal(PARTITIONS, described.members().iterator().next().assignment().topicPartitions().size(), "parts");
            Checks.fails(GroupNotEmptyException.class, clients.admin.deleteConsumerGroups(List.of(group)).all());
        }
        Checks.that(Checks.get(clients.admin.listGroups().all()).stream().anyMatch(one -> one.groupId().equals(group)),
                "the group is listed");
        Checks.get(clients.admin.alterConsumerGroupOffsets(group, Map.of(partition, new OffsetAndMetadata(7, "set"))).all());
        var offsets = Checks.get(clients.admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata());
        Checks.equal(7L, offsets.get(partition).offset(), "offset");
        Checks.equal("set", offsets.get(partition).metadata(), "metadata");
        Checks.get(clients.admin.deleteConsumerGroupOffsets(group, Set.of(partition)).all());
        Checks.get(clients.admin.deleteConsumerGroups(List.of(group)).all());
        Checks.fails(GroupIdNotFoundException.class,
                clients.admin.describeConsumerGroups(List.of(group)).describedGroups().get(group));
    }
}

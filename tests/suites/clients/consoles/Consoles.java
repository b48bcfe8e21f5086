// SPDX-License-Identifier: Apache-2.0
import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListGroupsOptions;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.apache.kafka.common.quota.ClientQuotaFilter;

/** The calls of kafka-ui when it connects and at each refresh, which include those of AKHQ. Prints what main.go does. */
public final class Consoles {
    public static void main(String[] arguments) throws Exception {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", arguments[0]))) {
            int brokers = describeBrokers(admin);
            Map<TopicPartition, Long> ends = describeTopics(admin);
            Map<String, Long> lag = new HashMap<>();
            Map<String, Integer> assigned = new HashMap<>();
            List<String> names = admin.listGroups(ListGroupsOptions.forConsumerGroups()).all().get().stream()
                    .map(GroupListing::groupId).toList();
            for (var group : admin.describeConsumerGroups(names).all().get().values()) {
                String name = group.groupId();
                group.members().forEach(
                        member -> assigned.merge(name, member.assignment().topicPartitions().size(), Integer::sum));
                admin.listConsumerGroupOffsets(name).partitionsToOffsetAndMetadata().get().forEach(
                        (partition, commit) -> lag.merge(name, ends.get(partition) - commit.offset(), Long::sum));
            }
            new ObjectMapper().writeValue(System.out, Map.of("brokers", brokers, "lag", lag, "assigned", assigned));
        }
    }

    private static int describeBrokers(Admin admin) throws Exception {
        var cluster = admin.describeCluster(new DescribeClusterOptions().includeAuthorizedOperations(true));
        expect(!cluster.authorizedOperations().get().isEmpty(), "authorized operations");
        var controller = new ConfigResource(ConfigResource.Type.BROKER, cluster.controller().get().idString());
        var settings = admin.describeConfigs(List.of(controller)).all().get().get(controller);
        expect(settings.get("delete.topic.enable").value().equals("true"), "delete.topic.enable");
        expect(admin.describeFeatures().featureMetadata().get().finalizedFeatures().containsKey("metadata.version"),
                "a finalized metadata.version");
        try {
            admin.describeAcls(AclBindingFilter.ANY).values().get();
            expect(false, "SECURITY_DISABLED without an authorizer");
        } catch (ExecutionException problem) {
            if (!(problem.getCause() instanceof SecurityDisabledException)) throw problem;
        }
        List<Integer> ids = cluster.nodes().get().stream().map(Node::id).toList();
        expect(admin.describeMetadataQuorum().quorumInfo().get().voters().size() == ids.size(), "all voters");
        admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get();
        for (var directories : admin.describeLogDirs(ids).allDescriptions().get().values()) {
            directories.forEach((path, one) -> expect(one.error() == null && !one.replicaInfos().isEmpty(), path));
        }
        return ids.size();
    }

    private static Map<TopicPartition, Long> describeTopics(Admin admin) throws Exception {
        Set<String> names = admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get();
        admin.describeConfigs(names.stream().map(name -> new ConfigResource(ConfigResource.Type.TOPIC, name)).toList(),
                new DescribeConfigsOptions().includeSynonyms(true).includeDocumentation(true)).all().get();
        Map<TopicPartition, OffsetSpec> asked = new HashMap<>();
        admin.describeTopics(names).allTopicNames().get().forEach((name, topic) -> topic.partitions()
                .forEach(one -> asked.put(new TopicPartition(name, one.partition()), OffsetSpec.earliest())));
        admin.listOffsets(asked).all().get();
        asked.replaceAll((partition, earliest) -> OffsetSpec.latest());
        return admin.listOffsets(asked).all().get().entrySet().stream()
                .collect(Collectors.toMap(Map.Entry::getKey, entry -> entry.getValue().offset()));
    }

    private static void expect(boolean holds, String what) {
        if (!holds) throw new AssertionError("expected " + what);
    }
}

// SPDX-License-Identifier: Apache-2.0
package ottla;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.Network;
import org.testcontainers.kafka.ConfluentKafkaContainer;
import org.testcontainers.kafka.KafkaContainer;
import org.testcontainers.utility.DockerImageName;

/** All three Kafka classes of Testcontainers for Java. */
@SuppressWarnings("deprecation")
public final class Modules {
    public static void main(String[] arguments) throws Exception {
        DockerImageName image = DockerImageName.parse(arguments[0] + ":7.6.0");
        DockerImageName apache = image.asCompatibleSubstituteFor("apache/kafka");
        DockerImageName confluent = image.asCompatibleSubstituteFor("confluentinc/cp-kafka");
        check("apache", new KafkaContainer(apache), KafkaContainer::getBootstrapServers);
        check("confluent", new ConfluentKafkaContainer(confluent), ConfluentKafkaContainer::getBootstrapServers);
        check("old class, ZooKeeper", new org.testcontainers.containers.KafkaContainer(confluent),
            org.testcontainers.containers.KafkaContainer::getBootstrapServers);
        check("old class, KRaft", new org.testcontainers.containers.KafkaContainer(confluent).withKraft(),
            org.testcontainers.containers.KafkaContainer::getBootstrapServers);
        try (Network network = Network.newNetwork()) {
            check("extra listener", new KafkaContainer(apache).withListener("kafka:19092").withNetwork(network),
                KafkaContainer::getBootstrapServers);
        }
    }

    private static <C extends GenericContainer<?>> void check(String mode, C container, Function<C, String> servers)
            throws Exception {
        try (container) {
            container.start();
            Map<String, Object> config = Map.of("bootstrap.servers", servers.apply(container), "group.id", "g",
                "auto.offset.reset", "earliest");
            try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
                producer.send(new ProducerRecord<>("t", mode)).get();
            }
            try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
                consumer.subscribe(List.of("t"));
                consumer.poll(Duration.ofSeconds(30)).forEach(record -> System.out.println("ok " + record.value()));
            }
        }
    }
}

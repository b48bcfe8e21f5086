// SPDX-License-Identifier: Apache-2.0
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/** The readers for Java; readers.py describes their arguments. Jobs with the same settings share a consumer. */
public class Read {
    interface Client {
        Function<Duration, ConsumerRecords<String, String>> open(Properties settings, String[] job, Set<String> topics);
    }

    public static void main(String[] arguments) {
        run(arguments, (settings, job, topics) -> {
            settings.put("isolation.level", job[1]);
            settings.put("auto.offset.reset", "earliest");
            var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
            consumer.assign(topics.stream().map(topic -> new TopicPartition(topic, 0)).toList());
            return consumer::poll;
        });
    }

    public static class Share {
        public static void main(String[] arguments) {
            run(arguments, (settings, job, topics) -> {
                settings.put("group.id", job[3]);
                settings.put("fetch.max.bytes", job[2]);
                var consumer = new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
                consumer.subscribe(topics);
                return consumer::poll;
            });
        }
    }

    static void run(String[] arguments, Client client) {
        var byMode = new HashMap<String, Map<String, String>>();
        for (String job : List.of(arguments).subList(1, arguments.length)) {
            String[] parts = job.split(",");
            byMode.computeIfAbsent(parts[1] + parts[2], mode -> new HashMap<>()).put(parts[0], job);
        }
        for (var jobs : byMode.values()) {
            String[] first = jobs.values().iterator().next().split(",");
            var settings = new Properties();
            settings.put("bootstrap.servers", arguments[0]);
            settings.put("max.partition.fetch.bytes", first[2]);
            var poll = client.open(settings, first, jobs.keySet());
            new Thread(() -> {
                while (true) {
                    for (var record : poll.apply(Duration.ofSeconds(1))) {
                        int size = record.value() == null ? 0 : record.value().length();
                        String job = jobs.get(record.topic());
                        System.out.println(job + " " + record.offset() + " " + record.key() + " " + size);
                    }
                }
            }).start();
        }
    }
}

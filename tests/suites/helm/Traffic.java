// SPDX-License-Identifier: Apache-2.0
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Traffic BOOTSTRAP TOPIC STOP_FILE [KEY=VALUE]...: as traffic_client.py, with the Java client. */
public class Traffic {
    static final int PARTITIONS = 6;
    static final Map<String, Long> unread = new ConcurrentHashMap<>();

    static void report(String event, String value, long sent, String detail) {
        System.out.println(event + " " + value + " " + (System.nanoTime() - sent) / 1e9 + " " + detail);
    }

    static void consume(Properties settings, String topic) {
        settings.put("group.id", topic);
        settings.put("auto.offset.reset", "earliest");
        var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(topic));
        while (true) {
            for (var record : consumer.poll(Duration.ofSeconds(1))) {
                long sent = unread.getOrDefault(record.value(), System.nanoTime());
                report("read", record.value(), sent, Long.toString(record.offset()));
                unread.remove(record.value());
            }
        }
    }

    public static void main(String[] words) throws Exception {
        var settings = new Properties();
        settings.put("bootstrap.servers", words[0]);
        for (int i = 3; i < words.length; ++i) settings.put(words[i].split("=")[0], words[i].split("=", 2)[1]);
        var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        new Thread(() -> consume((Properties) settings.clone(), words[1])).start();
        for (int number = 0; !Files.exists(Path.of(words[2])); ++number) {
            String value = Integer.toString(number);
            long sent = System.nanoTime();
            unread.put(value, sent);
            producer.send(new ProducerRecord<>(words[1], number % PARTITIONS, null, value), (stored, error) -> {
                if (error != null) unread.remove(value);
                report(error == null ? "write" : "error", value, sent, error == null ? "" + stored.offset() : "" + error);
            });
            Thread.sleep(100);
        }
        producer.flush();
        for (int i = 0; i < 1200 && !unread.isEmpty(); ++i) Thread.sleep(100);
        System.exit(0);
    }
}

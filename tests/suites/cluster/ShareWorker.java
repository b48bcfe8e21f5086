// SPDX-License-Identifier: Apache-2.0
// Two KafkaShareConsumers, one in each acquire mode. Arguments, behaviour and output are described in share_workload.py.
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringDeserializer;

public final class ShareWorker {
    public static void main(String[] words) throws Exception {
        Thread.setDefaultUncaughtExceptionHandler((thread, problem) -> System.out.println("error " + problem));
        for (String mode : List.of("batch_optimized", "record_limit")) {
            Map<String, Object> settings = Map.of("bootstrap.servers", words[0], "group.id", words[2],
                                                  "share.acknowledgement.mode", "explicit", "share.acquire.mode", mode);
            new Thread(() -> work(settings, words[1])).start();
        }
        System.in.readAllBytes();
        System.exit(0);
    }

    private static void work(Map<String, Object> settings, String topic) {
        var consumer = new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(topic));
        while (true) {
            Map<Integer, String> accepted = new HashMap<>();
            var records = consumer.poll(Duration.ofSeconds(1));
            for (var record : records) {
                int value = Integer.parseInt(record.value());
                short count = record.deliveryCount().orElseThrow();
                System.out.println("got " + value + " " + count);
                if (value % 10 == 3) {
                    consumer.acknowledge(record, AcknowledgeType.REJECT);
                } else if (value % 10 == 7 && count == 1) {
                    consumer.acknowledge(record, AcknowledgeType.RELEASE);
                } else {
                    consumer.acknowledge(record, AcknowledgeType.ACCEPT);
                    accepted.merge(record.partition(), " " + value, String::concat);
                }
            }
            if (!records.isEmpty()) LockSupport.parkNanos(Duration.ofMillis(300).toNanos());
            consumer.commitSync().forEach((partition, error) -> System.out.println(error.isPresent()
                    ? "unconfirmed " + partition.partition() + " " + Errors.forException(error.get())
                    : "confirmed" + accepted.getOrDefault(partition.partition(), "")));
        }
    }
}

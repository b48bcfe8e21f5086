// SPDX-License-Identifier: Apache-2.0
package ottla;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerInterceptor;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;

/** The client of tests/suites/clients/driver.py with Spring Boot: a KafkaTemplate, and a listener whose container commits. */
@SpringBootApplication(proxyBeanMethods = false)
public class Application {
    private static final String GROUP = "read-eager";
    private static final PrintStream EVENTS = System.out;
    private static String member;

    private final KafkaTemplate<String, String> template;

    Application(KafkaTemplate<String, String> template) {
        this.template = template;
    }

    public static void main(String[] arguments) throws IOException {
        System.setOut(System.err);  // Spring logs to standard output.
        boolean joins = arguments[0].equals("join");
        if (joins) member = arguments[2];
        try (var context = SpringApplication.run(Application.class, "--spring.kafka.bootstrap-servers=" + arguments[1],
                "--spring.kafka.listener.auto-startup=" + joins);
                var input = new BufferedReader(new InputStreamReader(System.in))) {
            input.lines().forEach(context.getBean(Application.class)::send);
        }
    }

    private void send(String number) {
        template.send("numbers", Integer.parseInt(number) % 6, null, number).whenComplete((stored, problem) -> {
            if (problem == null) return;
            problem.printStackTrace();
            Runtime.getRuntime().halt(1);
        });
    }

    @KafkaListener(topics = "numbers", groupId = GROUP, concurrency = "2")
    void listen(ConsumerRecord<String, String> one) {
        EVENTS.print("record %s %s %d %d %s\n".formatted(GROUP, member, one.partition(), one.offset(), one.value()));
    }

    /** Reports the commits that the broker has acknowledged. */
    public static final class Commits implements ConsumerInterceptor<String, String> {
        @Override
        public void onCommit(Map<TopicPartition, OffsetAndMetadata> offsets) {
            offsets.forEach((one, end) ->
                    EVENTS.print("committed %s %s %d %d\n".formatted(GROUP, member, one.partition(), end.offset())));
        }

        @Override
        public ConsumerRecords<String, String> onConsume(ConsumerRecords<String, String> records) {
            return records;
        }

        @Override
        public void configure(Map<String, ?> settings) {}

        @Override
        public void close() {}
    }
}

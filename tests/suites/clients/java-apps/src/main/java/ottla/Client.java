// SPDX-License-Identifier: Apache-2.0
package ottla;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** The client of tests/suites/clients/driver.py with Kafka's own Java libraries. */
public final class Client {
    static final String TOPIC = "numbers";

    private Client() {}

    public static void main(String[] arguments) throws Exception {
        System.setProperty("org.slf4j.simpleLogger.showDateTime", "true");
        System.setProperty("org.slf4j.simpleLogger.dateTimeFormat", "HH:mm:ss.SSS");
        Thread.setDefaultUncaughtExceptionHandler((thread, problem) -> die(problem));
        String bootstrap = arguments[1];
        if (arguments[0].equals("produce")) {
            produce(bootstrap);
            return;
        }
        List<AutoCloseable> members = new ArrayList<>();
        for (String group : List.of(arguments).subList(3, arguments.length)) {
            members.add(group.startsWith("count-")
                    ? Counter.start(bootstrap, arguments[2], group)
                    : Member.start(bootstrap, arguments[2], group));
        }
        System.in.readAllBytes();
        for (AutoCloseable member : members) member.close();
    }

    private static void produce(String bootstrap) {
        try (var producer = producer(Map.of("bootstrap.servers", bootstrap))) {
            new BufferedReader(new InputStreamReader(System.in)).lines().forEach(line -> producer.send(
                    new ProducerRecord<>(TOPIC, Integer.parseInt(line) % 6, null, line), (stored, problem) -> {
                        if (problem != null) die(problem);
                    }));
        }
    }

    static KafkaProducer<String, String> producer(Map<String, Object> settings) {
        return new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    }

    /** One write for each line, because other processes append to the same file. */
    static void say(Object... words) {
        System.out.print(Stream.of(words).map(String::valueOf).collect(Collectors.joining(" ", "", "\n")));
    }

    static void die(Throwable problem) {
        problem.printStackTrace();
        Runtime.getRuntime().halt(1);
    }
}

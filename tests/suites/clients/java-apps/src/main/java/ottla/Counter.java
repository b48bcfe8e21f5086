// SPDX-License-Identifier: Apache-2.0
package ottla;

import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.processor.api.ContextualFixedKeyProcessor;
import org.apache.kafka.streams.processor.api.FixedKeyRecord;

/** A Kafka Streams application with exactly_once_v2: a repartition topic, a RocksDB store and its changelog. */
final class Counter {
    private Counter() {}

    static AutoCloseable start(String bootstrap, String name, String group) {
        StreamsBuilder builder = new StreamsBuilder();
        builder.<String, String>stream(Client.TOPIC)
                .processValues(() -> new ContextualFixedKeyProcessor<String, String, String>() {
                    @Override
                    public void process(FixedKeyRecord<String, String> record) {
                        var source = context().recordMetadata().orElseThrow();
                        Client.say("record", group, name, source.partition(), source.offset(), record.value());
                        context().forward(record);
                    }
                })
                .groupBy((key, value) -> String.valueOf(Integer.parseInt(value) % 7))
                .count()
                .toStream()
                .mapValues((key, count) -> key + " " + count)
                .to(group);
        Map<String, Object> settings = new HashMap<>(Map.of(
                "bootstrap.servers", bootstrap,
                "application.id", group,
                "processing.guarantee", "exactly_once_v2",
                "state.dir", "state-" + name,
                "statestore.cache.max.bytes", 0,  // Every count is written, so that every count is checked.
                "default.key.serde", Serdes.StringSerde.class,
                "default.value.serde", Serdes.StringSerde.class));
        settings.putAll(group.endsWith("-streams")
                ? Map.of("group.protocol", "streams", "num.stream.threads", 2, "application.server", name + ".invalid:1")
                : Map.of("session.timeout.ms", 10_000, "heartbeat.interval.ms", 500));
        KafkaStreams streams = new KafkaStreams(builder.build(), new StreamsConfig(settings));
        streams.setUncaughtExceptionHandler(problem -> {
            Client.die(problem);
            return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
        });
        streams.start();
        return streams;
    }
}

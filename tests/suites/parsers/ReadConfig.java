// SPDX-License-Identifier: Apache-2.0
// Runs Java's and Kafka's readers on the cases of `run`, which describes the format.
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.InputStreamReader;
import java.io.StringReader;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.URIParameter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.Configuration;
import kafka.server.KafkaConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.server.config.AbstractKafkaConfig;
import org.apache.kafka.storage.internals.log.LogConfig;

public class ReadConfig {
    static final Map<String, Map<String, ConfigDef.ConfigKey>> KEYS =
        Map.of("broker", AbstractKafkaConfig.CONFIG_DEF.configKeys(), "topic", LogConfig.configKeys());

    static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }

    /** Properties.load, with Ottla's two exceptions: the byte order mark and UTF-8. */
    static Properties load(byte[] bytes) throws Exception {
        if (text(bytes).startsWith("\uFEFF")) bytes = Arrays.copyOfRange(bytes, 3, bytes.length);
        Properties properties = new Properties();
        try {
            properties.load(new StringReader(StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString()));
        } catch (CharacterCodingException notUtf8) {
            properties.load(new ByteArrayInputStream(bytes));
        }
        return properties;
    }

    static void addModules(List<AppConfigurationEntry> modules, List<String> fields) {
        for (AppConfigurationEntry module : modules) {
            fields.add(module.getLoginModuleName().toString());
            new TreeMap<>(module.getOptions()).forEach((key, value) -> fields.addAll(List.of(key, (String) value)));
        }
    }

    static String setting(ConfigDef.ConfigKey key, String value) {
        ConfigDef one = new ConfigDef().define(key.name, key.type, key.defaultValue, key.validator, key.importance, "");
        Object parsed = one.parse(Map.of(key.name, value)).get(key.name);
        return parsed instanceof Password password ? password.value() : ConfigDef.convertToString(parsed, key.type);
    }

    static List<String> read(String kind, List<byte[]> input) throws Exception {
        List<String> fields = new ArrayList<>();
        switch (kind) {
            case "names" -> new TreeMap<>(KEYS.get(text(input.get(0)))).forEach((name, key) -> {
                if (!key.internalConfig) fields.addAll(List.of(name, key.type.name(), String.valueOf(key.validator)));
            });
            case "properties" -> load(input.get(0)).forEach((key, value) -> fields.addAll(List.of((String) key, (String) value)));
            case "jaas" -> addModules(JaasContext.loadClientContext(
                Map.of("sasl.jaas.config", new Password(text(input.get(0))))).configurationEntries(), fields);
            case "jaas-file" -> {
                Path file = Files.write(Files.createTempFile("jaas", ".conf"), input.get(0));
                try {
                    Configuration logins = Configuration.getInstance("JavaLoginConfig", new URIParameter(file.toUri()));
                    addModules(List.of(logins.getAppConfigurationEntry("KafkaServer")), fields);
                } finally {
                    Files.delete(file);
                }
            }
            case "protocols" -> KafkaConfig.fromProps(load(input.get(0)), false).listeners()
                .foreach(listener -> fields.add(listener.securityProtocol().name));
            default -> fields.add(setting(KEYS.get(kind).get(text(input.get(0))), text(input.get(1))));
        }
        return fields;
    }

    public static void main(String[] arguments) throws Exception {
        org.apache.logging.log4j.core.config.Configurator.setRootLevel(org.apache.logging.log4j.Level.OFF);
        BufferedReader lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.US_ASCII));
        for (String line; (line = lines.readLine()) != null; ) {
            String[] words = line.split(" ");
            List<byte[]> input = Arrays.stream(words).skip(1).map(word -> HexFormat.of().parseHex(word.substring(1))).toList();
            StringBuilder result = new StringBuilder("result ");
            List<String> fields;
            try {
                fields = read(words[0], input);
                result.append("ok");
            } catch (Exception refusal) {
                fields = List.of(refusal.toString());
                result.append("refused");
            }
            for (String field : fields) result.append(" x").append(HexFormat.of().formatHex(field.getBytes(StandardCharsets.UTF_8)));
            System.out.println(result);
        }
    }
}

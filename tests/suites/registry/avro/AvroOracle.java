// SPDX-License-Identifier: Apache-2.0
// Reads the lines that schema_tool.cc reads, and prints what Apache Avro makes of them, with a random record.

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.avro.AvroRuntimeException;
import org.apache.avro.NameValidator;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.io.Encoder;
import org.apache.avro.io.EncoderFactory;
import org.apache.avro.util.RandomData;

public class AvroOracle {
    static Schema parse(JsonNode text) {
        return new Schema.Parser(NameValidator.STRICT_VALIDATOR).setValidateDefaults(true).parse(text.asText());
    }

    static List<String> reasons(Schema reader, Schema writer) {
        try {
            return SchemaCompatibility.checkReaderWriterCompatibility(reader, writer).getResult().getIncompatibilities()
                .stream().map(reason -> reason.getType().name()).toList();
        } catch (RuntimeException ambiguousAlias) {
            return null;
        }
    }

    static ByteArrayOutputStream write(Schema schema, Object record, boolean asJson) throws IOException {
        var bytes = new ByteArrayOutputStream();
        Encoder encoder = asJson ? EncoderFactory.get().jsonEncoder(schema, bytes) : EncoderFactory.get().binaryEncoder(bytes, null);
        new GenericDatumWriter<>(schema).write(record, encoder);
        encoder.flush();
        return bytes;
    }

    static void respond(JsonNode request, Map<String, Object> result) throws IOException {
        Schema schema = parse(request.get("schema"));
        result.put("text", schema.toString());
        if (request.has("old")) {
            Schema old = parse(request.get("old"));
            result.put("backward", reasons(schema, old));
            result.put("forward", reasons(old, schema));
        } else {
            Object record = new RandomData(schema, 1, request.get("seed").asLong()).iterator().next();
            result.put("binary", write(schema, record, false).toByteArray());
            result.put("json", write(schema, record, true).toString("UTF-8"));
        }
    }

    public static void main(String[] arguments) throws IOException {
        var mapper = new ObjectMapper();
        for (JsonNode request : mapper.readerFor(JsonNode.class).<JsonNode>readValues(System.in).readAll()) {
            Map<String, Object> result = new HashMap<>();
            try {
                respond(request, result);
            } catch (AvroRuntimeException | NumberFormatException error) {
                result.put("error", error.toString());
            }
            System.out.write(mapper.writeValueAsBytes(result));
            System.out.println();
        }
    }
}

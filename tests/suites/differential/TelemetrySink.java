// SPDX-License-Identifier: Apache-2.0
// Kafka serves the telemetry APIs only if a metrics reporter takes what clients push. This one discards it.
import org.apache.kafka.common.metrics.JmxReporter;
import org.apache.kafka.server.telemetry.ClientTelemetryExporter;
import org.apache.kafka.server.telemetry.ClientTelemetryExporterProvider;

public final class TelemetrySink extends JmxReporter implements ClientTelemetryExporterProvider {
    @Override
    public ClientTelemetryExporter clientTelemetryExporter() {
        return (context, payload) -> { };
    }
}

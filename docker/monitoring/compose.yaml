# Prometheus and Grafana for the three nodes of ../compose.yaml, with the alerts and the dashboard of docs/monitoring.
#
#   docker compose -f docker/compose.yaml -f docker/monitoring/compose.yaml up -d
#
# Grafana is at http://localhost:3000 and Prometheus at http://localhost:9090. Paths are relative to the first file.

services:
  prometheus:
    image: prom/prometheus:v2.53.0
    command: ["--config.file=/etc/prometheus/prometheus.yaml", "--storage.tsdb.path=/prometheus"]
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      - ../docs/monitoring:/etc/prometheus:ro
      - metrics:/prometheus

  grafana:
    image: grafana/grafana:11.1.0
    depends_on: [prometheus]
    environment:
      # Anyone on this machine may look without a login.
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/dashboards/ottla.json
    ports: ["127.0.0.1:3000:3000"]
    volumes:
      - ./monitoring/datasources.yaml:/etc/grafana/provisioning/datasources/ottla.yaml:ro
      - ./monitoring/dashboards.yaml:/etc/grafana/provisioning/dashboards/ottla.yaml:ro
      - ../docs/monitoring/grafana.json:/etc/grafana/dashboards/ottla.json:ro

volumes:
  metrics:

# A command that formats the storage itself, with a SCRAM user, and starts the server.
services:
  kafka:
    image: apache/kafka:4.0.0
    ports: ["127.0.0.1:9092:9092"]
    volumes: ["./server.properties:/config/server.properties", "./logs:/tmp/kafka-logs"]
    command:
      - sh
      - -c
      - |
        /opt/kafka/bin/kafka-storage.sh format --config /config/server.properties --ignore-formatted \
          --cluster-id=$$(/opt/kafka/bin/kafka-storage.sh random-uuid) \
          --add-scram 'SCRAM-SHA-256=[name="alice",password="alice-secret"]'
        exec /opt/kafka/bin/kafka-server-start.sh /config/server.properties \
          --override listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT \
          --override sasl.enabled.mechanisms=SCRAM-SHA-256
x-test:
  host: localhost:9092
  client:
    {security.protocol: SASL_PLAINTEXT, sasl.mechanism: SCRAM-SHA-256, sasl.username: alice, sasl.password: alice-secret}
  keeps: true
  warns: controller listener CONTROLLER is PLAINTEXT|existing data in /tmp/kafka-logs

# Settings of one Ottla node:   ottla start config/broker.yaml
# The same names as in server.properties, Apache Kafka's, with their dots as levels. Either works: "log.dirs: ./data"
# is "log: {dirs: ./data}". Every setting is in docs/CONFIG.md. A KAFKA_* variable of the environment wins over this
# file, and --override key=value over both.

# Unique for each node. It is stored in the log directories.
node.id: 1

# Without advertised.listeners, a single node without TLS advertises the address that the client connected to, and
# other nodes advertise their host name. Set it if clients connect through a proxy or a port mapping.
listeners: PLAINTEXT://:9092
# advertised.listeners: PLAINTEXT://broker.example.org:9092

log:
  # One directory for each disk.
  dirs:
    - ./ottla-data
  # Retention by age and by size; -1 means no limit.
  retention:
    hours: 168
    bytes: -1

# Topic defaults.
num.partitions: 1
auto.create.topics.enable: true
message.max.bytes: 1048588

# How long a new group waits for more members before its first rebalance; use 0 for tests and single consumers.
group.initial.rebalance.delay.ms: 3000

# ottla:
#   durability: power       # "relaxed" acknowledges records before they are synced to disk
#   shards: 0               # number of threads; 0: automatic
#   memory.bytes: 0         # buffer memory; 0: derived from the machine's or container's limit

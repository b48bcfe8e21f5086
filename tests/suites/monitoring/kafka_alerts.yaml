# Alerts as a team writes them for Kafka, in the JMX exporter's names. `env` names a cluster of three brokers.
groups:
  - name: kafka
    rules:
      - alert: NoSingleController
        expr: sum by (env) (kafka_controller_kafkacontroller_activecontrollercount) != 1
      - alert: PartitionsOffline
        expr: sum by (env) (kafka_controller_kafkacontroller_offlinepartitionscount) != 0
      - alert: BrokerFenced
        expr: sum by (env) (kafka_controller_kafkacontroller_fencedbrokercount) > 0
      - alert: TooFewActiveBrokers
        expr: kafka_controller_kafkacontroller_activebrokercount != 3
      - alert: BrokerMissing
        expr: count by (env) (kafka_server_replicamanager_leadercount) != 3
      - alert: BrokerNotRunning
        expr: kafka_server_kafkaserver_brokerstate != 3
      - alert: UnderReplicated
        expr: kafka_server_replicamanager_underreplicatedpartitions > 0
      - alert: UnderMinIsr
        expr: kafka_server_replicamanager_underminisrpartitioncount > 0
      - alert: TopicUnderMinIsr
        expr: kafka_cluster_partition_underminisr{topic="everywhere",partition="0"} > 0
      - alert: LeadersNotPreferred
        expr: sum by (env) (kafka_controller_kafkacontroller_preferredreplicaimbalancecount) > 0
      - alert: IsrShrinks
        expr: increase(kafka_server_replicamanager_isrshrinks_total[10m]) > 0
      - alert: IsrShrinksPerSec
        expr: increase(kafka_server_replicamanager_isrshrinkspersec[10m]) > 0
      - alert: ProducesFail
        expr: rate(kafka_server_brokertopicmetrics_failedproducerequests_total[10m]) > 0
      - alert: UncleanElection
        expr: sum by (env) (kafka_controller_controllerstats_uncleanleaderelectionspersec) > 0
      - alert: LogDirectoryOffline
        expr: kafka_log_logmanager_offlinelogdirectorycount > 0

# Alerts as a team writes them for Kafka, in the JMX exporter's names.
groups:
  - name: kafka
    rules:
      - alert: NoSingleController
        expr: sum(kafka_controller_kafkacontroller_activecontrollercount) != 1
      - alert: OnePartitionOffline
        expr: sum(kafka_controller_kafkacontroller_offlinepartitionscount) == 1
      - alert: PartitionsOffline
        expr: sum(kafka_controller_kafkacontroller_offlinepartitionscount) != 0
      - alert: BrokerFenced
        expr: sum(kafka_controller_kafkacontroller_fencedbrokercount) > 0
      - alert: TooFewBrokers
        expr: sum(kafka_controller_kafkacontroller_activebrokercount) != 3
      - alert: UnderReplicated
        expr: kafka_server_replicamanager_underreplicatedpartitions > 0
      - alert: UnderMinIsr
        expr: kafka_server_replicamanager_underminisrpartitioncount > 0
      - alert: TwoAtMinIsr
        expr: sum(kafka_cluster_partition_atminisr) == 2
      - alert: LeadersNotPreferred
        expr: sum(kafka_controller_kafkacontroller_preferredreplicaimbalancecount) > 0
      - alert: BrokerNotRunning
        expr: kafka_server_kafkaserver_brokerstate != 3
      - alert: IsrShrinks
        expr: increase(kafka_server_replicamanager_isrshrinks_total[2m]) > 0
      - alert: IsrShrinksPerSec
        expr: increase(kafka_server_replicamanager_isrshrinkspersec[2m]) > 0
      - alert: ProducesFail
        expr: rate(kafka_server_brokertopicmetrics_failedproducerequests_total{topic="everywhere"}[2m]) > 0
      - alert: LogDirectoryOffline
        expr: kafka_log_logmanager_offlinelogdirectorycount > 0

# The first example of every tutorial, with a volume.
services:
  kafka:
    image: apache/kafka:latest
    ports: ["127.0.0.1:9092:9092"]
    volumes: ["data:/var/lib/kafka/data"]
volumes:
  data:
x-test: {host: "localhost:9092", network: "kafka:9092", keeps: true}

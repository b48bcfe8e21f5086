# A properties file instead of variables, a read-only root, and another user.
services:
  kafka:
    image: apache/kafka:3.8.0
    user: "1234:1234"
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    ports: ["127.0.0.1:9092:9092"]
    volumes:
      - ./server.properties:/mnt/shared/config/server.properties:ro
      - data:/var/lib/kafka/data
volumes:
  data:
x-test: {host: "localhost:9092", keeps: true}

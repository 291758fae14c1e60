# Three nodes and ZooKeeper on one machine, for development: `docker compose up`. See docs/containers.md.
# There is no TLS and no login, so the ports are published on 127.0.0.1 only.
name: waybill

x-container: &container
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  restart: unless-stopped

x-node: &node
  <<: *container
  build: {context: ., target: waybill}
  depends_on: [zookeeper]
  stop_grace_period: 1m

x-settings: &settings
  WAYBILLD_COORDINATOR_SERVERS: zookeeper:2181
  WAYBILLD_NET_ALLOW_INSECURE: "true"
  # By default each node would take up to half of the machine's memory.
  WAYBILLD_MEMORY_BYTES_MAX: 512MiB

services:
  zookeeper:
    <<: *container
    build: {context: ., target: zookeeper}
    hostname: zookeeper
    volumes: ["zookeeper:/var/lib/zookeeper"]

  waybill-1:
    <<: *node
    hostname: waybill-1
    environment:
      <<: *settings
      WAYBILLD_NODE_ID: waybill-1
      WAYBILLD_NODE_ACTOR_ADVERTISE: waybill-1
      WAYBILLD_HTTP_HOSTS: waybill-1
      WAYBILLD_HTTP_ADVERTISE: 127.0.0.1:7413
      WAYBILLD_AMQP_ADVERTISE: 127.0.0.1:5672
      WAYBILLD_KAFKA_ADVERTISE: 127.0.0.1:9092
    ports: ["127.0.0.1:7411:7411", "127.0.0.1:7413:7413", "127.0.0.1:5672:5672", "127.0.0.1:9092:9092"]
    volumes: ["waybill-1:/var/lib/waybill"]

  waybill-2:
    <<: *node
    hostname: waybill-2
    environment:
      <<: *settings
      WAYBILLD_NODE_ID: waybill-2
      WAYBILLD_NODE_ACTOR_ADVERTISE: waybill-2
      WAYBILLD_HTTP_HOSTS: waybill-2
      WAYBILLD_HTTP_ADVERTISE: 127.0.0.1:7423
      WAYBILLD_AMQP_ADVERTISE: 127.0.0.1:5673
      WAYBILLD_KAFKA_ADVERTISE: 127.0.0.1:9093
    ports: ["127.0.0.1:7421:7411", "127.0.0.1:7423:7413", "127.0.0.1:5673:5672", "127.0.0.1:9093:9092"]
    volumes: ["waybill-2:/var/lib/waybill"]

  waybill-3:
    <<: *node
    hostname: waybill-3
    environment:
      <<: *settings
      WAYBILLD_NODE_ID: waybill-3
      WAYBILLD_NODE_ACTOR_ADVERTISE: waybill-3
      WAYBILLD_HTTP_HOSTS: waybill-3
      WAYBILLD_HTTP_ADVERTISE: 127.0.0.1:7433
      WAYBILLD_AMQP_ADVERTISE: 127.0.0.1:5674
      WAYBILLD_KAFKA_ADVERTISE: 127.0.0.1:9094
    ports: ["127.0.0.1:7431:7411", "127.0.0.1:7433:7413", "127.0.0.1:5674:5672", "127.0.0.1:9094:9092"]
    volumes: ["waybill-3:/var/lib/waybill"]

volumes:
  zookeeper:
  waybill-1:
  waybill-2:
  waybill-3:

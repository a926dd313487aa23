# Builds weft and starts three nodes on one machine, to try out a cluster. In this folder, run:
#
#   docker compose up
#
# Then open http://localhost:9338, 9348 and 9358. Only this machine can reach them, so they have no access control.
x-node: &node
  build: &build {context: ../.., dockerfile: src/packages/Dockerfile}
  restart: unless-stopped
  stop_grace_period: 15s
  depends_on: {key: {condition: service_completed_successfully}}

x-settings: &settings
  WEFT_CLUSTER_KEY_FILE: /keys/cluster
  WEFT_INSECURE: "true"

services:
  key: # creates the key that the nodes share, once
    build: *build
    volumes: ["keys:/keys"]
    entrypoint: [sh, -c, "umask 077; test -s /keys/cluster || openssl rand -hex 32 >/keys/cluster"]
  node-1:
    <<: *node
    ports: ["127.0.0.1:9338:9338"]
    volumes: ["node-1:/data", "keys:/keys:ro"]
    environment:
      <<: *settings
      WEFT_NODE: node-1
      WEFT_GOSSIP: tcp://node-1:9339
      WEFT_PUBLIC_URL: http://localhost:9338
  node-2:
    <<: *node
    ports: ["127.0.0.1:9348:9338"]
    volumes: ["node-2:/data", "keys:/keys:ro"]
    environment:
      <<: *settings
      WEFT_NODE: node-2
      WEFT_GOSSIP: tcp://node-2:9339
      WEFT_JOIN: tcp://node-1:9339
      WEFT_PUBLIC_URL: http://localhost:9348
  node-3:
    <<: *node
    ports: ["127.0.0.1:9358:9338"]
    volumes: ["node-3:/data", "keys:/keys:ro"]
    environment:
      <<: *settings
      WEFT_NODE: node-3
      WEFT_GOSSIP: tcp://node-3:9339
      WEFT_JOIN: tcp://node-1:9339
      WEFT_PUBLIC_URL: http://localhost:9358

volumes:
  keys:
  node-1:
  node-2:
  node-3:

# Three weft nodes on one machine, to try out a cluster:
#
#   docker load --input weft-VERSION-amd64-oci.tar
#   (umask 077; openssl rand -hex 32 >cluster.key); sudo chown 10001 cluster.key
#   docker compose up --detach
#
# Then open http://localhost:9338, 9348 and 9358. Only this machine can reach them, so they have no access control.
x-node: &node
  image: weft
  restart: unless-stopped
  stop_grace_period: 15s
  secrets: [cluster_key]

x-settings: &settings
  WEFT_CLUSTER_KEY_FILE: /run/secrets/cluster_key
  WEFT_INSECURE: "true"

services:
  node-1:
    <<: *node
    ports: ["127.0.0.1:9338:9338"]
    volumes: ["node-1:/data"]
    environment:
      <<: *settings
      WEFT_NODE: node-1
      WEFT_GOSSIP: tcp://node-1:9339
      WEFT_PUBLIC_URL: http://localhost:9338
  node-2:
    <<: *node
    ports: ["127.0.0.1:9348:9338"]
    volumes: ["node-2:/data"]
    environment:
      <<: *settings
      WEFT_NODE: node-2
      WEFT_GOSSIP: tcp://node-2:9339
      WEFT_JOIN: tcp://node-1:9339
      WEFT_PUBLIC_URL: http://localhost:9348
  node-3:
    <<: *node
    ports: ["127.0.0.1:9358:9338"]
    volumes: ["node-3:/data"]
    environment:
      <<: *settings
      WEFT_NODE: node-3
      WEFT_GOSSIP: tcp://node-3:9339
      WEFT_JOIN: tcp://node-1:9339
      WEFT_PUBLIC_URL: http://localhost:9358

volumes:
  node-1:
  node-2:
  node-3:

secrets:
  cluster_key:
    file: ./cluster.key

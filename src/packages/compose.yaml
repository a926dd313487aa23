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
    depends_on: [node-1]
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
    depends_on: [node-1]
    ports: ["127.0.0.1:9358:9338"]
    volumes: ["node-3:/data", "keys:/keys:ro"]
    environment:
      <<: *settings
      WEFT_NODE: node-3
      WEFT_GOSSIP: tcp://node-3:9339
      WEFT_JOIN: tcp://node-1:9339
      WEFT_PUBLIC_URL: http://localhost:9358
  welcome: # writes the first document, once
    build: *build
    depends_on: [node-1]
    volumes: ["keys:/keys"]
    environment: {URL: "http://node-1:9338", no_proxy: node-1}
    entrypoint:
      - sh
      - -ec
      - |
        test ! -e /keys/welcomed || exit 0
        curl -fs -o /dev/null --retry 60 --retry-delay 1 --retry-all-errors $$URL/readyz
        documents=$$(weft ls $$URL -o ndjson)
        if test -z "$$documents"; then
          weft put $$URL welcome /usr/share/weft/welcome.md --format markdown --author weft
          curl -fsS -o /dev/null -X PATCH -H 'X-Weft-Author: weft' --json '{"title": "Welcome to weft"}' \
            $$URL/v1/docs/welcome/data
        fi
        touch /keys/welcomed

volumes:
  keys:
  node-1:
  node-2:
  node-3:

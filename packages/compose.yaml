# Three nodes on one machine, for Redis clients at 127.0.0.1:6379, 6380 and 6381. Load the image first: see docs/reference/releases.md.
#
#   export RAFTKV_PASSWORD=secret
#   docker compose up --wait
#   docker compose exec node1 raftkv ctl status
name: raftkv

x-node: &node
  image: &image ${RAFTKV_IMAGE:-raftkv:0.5.0}
  # The options of redis-server may follow, such as --maxmemory 1gb.
  command: node --peers node1,node2,node3 --key-file /etc/raftkv/cluster.key
  environment:
    RAFTKV_REQUIREPASS: ${RAFTKV_PASSWORD:?choose the password of the clients}
  depends_on:
    keys: {condition: service_completed_successfully}
  healthcheck:
    test: wget -q -O /dev/null http://127.0.0.1:9379/readyz/server
    interval: 5s
    start_period: 10m
  mem_limit: 2g # The heap grows up to half of it.
  restart: unless-stopped
  stop_grace_period: 1m # Longer than the transfer of all leaderships.

services:
  # Makes the key file at the first start.
  keys:
    image: *image
    entrypoint: [/bin/sh, -c, "[ -e cluster.key ] || raftkv node key cluster.key"]
    network_mode: none
    volumes: ["keys:/var/lib/raftkv"]
  node1:
    <<: *node
    ports: ["127.0.0.1:6379:6379"]
    volumes: ["node1:/var/lib/raftkv", "keys:/etc/raftkv:ro"]
  node2:
    <<: *node
    ports: ["127.0.0.1:6380:6379"]
    volumes: ["node2:/var/lib/raftkv", "keys:/etc/raftkv:ro"]
  node3:
    <<: *node
    ports: ["127.0.0.1:6381:6379"]
    volumes: ["node3:/var/lib/raftkv", "keys:/etc/raftkv:ro"]

volumes:
  keys:
  node1:
  node2:
  node3:

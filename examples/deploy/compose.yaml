# Three nodes on one machine, to try things out:
#
#   podman compose -f examples/deploy/compose.yaml up --build --detach
#   podman compose -f examples/deploy/compose.yaml exec node1 raftmesh status /raft/orders
x-node: &node
  image: raftmesh:0.9.0
  # The service "key" builds the image. Several builds of one tag would race.
  pull_policy: never
  restart: unless-stopped
  depends_on: { key: { condition: service_completed_successfully } }
  # A node hands over its leadership when it is stopped, and leaves nothing unfinished.
  stop_grace_period: 30s
  environment: &environment
    RAFTMESH_NAMESPACE: /raft/orders
    RAFTMESH_JOIN: /dns4/node1/tcp/4001,/dns4/node2/tcp/4001,/dns4/node3/tcp/4001
    RAFTMESH_EXPECT: "3"
    RAFTMESH_KEY_FILE: /run/raftmesh/orders.key
  healthcheck:
    test: ["CMD", "raftmesh", "ready", "/raft/orders", "--timeout", "5000"]
    interval: 15s
    timeout: 10s
    start_period: 60s

services:
  # Creates the key at the first start. Only the user of the nodes may read it, so it is not a file of yours.
  key:
    image: raftmesh:0.9.0
    build: { context: ../.., dockerfile: examples/deploy/Containerfile }
    entrypoint: ["sh", "-c", "test -e /var/lib/raftmesh/orders.key || raftmesh keygen --out /var/lib/raftmesh/orders.key"]
    volumes: ["key:/var/lib/raftmesh"]
  node1:
    <<: *node
    hostname: node1
    volumes: ["data1:/var/lib/raftmesh", "key:/run/raftmesh:ro"]
  node2:
    <<: *node
    hostname: node2
    volumes: ["data2:/var/lib/raftmesh", "key:/run/raftmesh:ro"]
  node3:
    <<: *node
    hostname: node3
    volumes: ["data3:/var/lib/raftmesh", "key:/run/raftmesh:ro"]

volumes:
  key:
  data1:
  data2:
  data3:

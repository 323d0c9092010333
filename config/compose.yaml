# Three nodes as a cluster on one machine: docker compose -f config/compose.yaml up -d
# See docs/install.md.
name: overwatch

x-node: &node
  image: overwatch
  pull_policy: never # the service `certificates` builds it
  depends_on:
    certificates:
      condition: service_completed_successfully
  healthcheck: # the image has it, too, unless it was built by Podman in its own format
    test: ["CMD", "overwatch", "status", "--ready"]
    interval: 10s
    timeout: 5s
    start_period: 60s
  restart: unless-stopped
  stop_grace_period: 30s # more than node.drain-timeout

x-options: &options
  OVERWATCH_CAF_ADDRESS: 0.0.0.0
  OVERWATCH_CAF_PORT: 7700
  OVERWATCH_CLUSTER_NODES: a=a:7700,b=b:7700,c=c:7700
  OVERWATCH_CLUSTER_CA: /certificates/ca.crt

services:
  # Creates the cluster's CA once, and new certificates with each `up`. The CA's key stays in a volume that no node mounts.
  certificates:
    image: overwatch
    build:
      context: ..
      dockerfile: config/Containerfile
    network_mode: none
    entrypoint: ["/bin/sh", "-ec"]
    command:
      - |
        cd /var/lib/overwatch
        test -e ca.key || overwatch cluster init-ca "$$PWD"
        for node in a b c; do
          overwatch cluster issue "$$PWD" $$node --host $$node --replace
          install -m 600 ca.crt $$node.crt $$node.key /issued/$$node
        done
    volumes:
      - certificates:/var/lib/overwatch
      - certificate-a:/issued/a
      - certificate-b:/issued/b
      - certificate-c:/issued/c

  a:
    <<: *node
    hostname: a
    environment:
      <<: *options
      OVERWATCH_CLUSTER_CERTIFICATE: /certificates/a.crt
      OVERWATCH_CLUSTER_KEY: /certificates/a.key
    ports: ["127.0.0.1:8761:8765"]
    volumes: ["data-a:/var/lib/overwatch", "certificate-a:/certificates:ro"]

  b:
    <<: *node
    hostname: b
    environment:
      <<: *options
      OVERWATCH_CLUSTER_CERTIFICATE: /certificates/b.crt
      OVERWATCH_CLUSTER_KEY: /certificates/b.key
    ports: ["127.0.0.1:8762:8765"]
    volumes: ["data-b:/var/lib/overwatch", "certificate-b:/certificates:ro"]

  c:
    <<: *node
    hostname: c
    environment:
      <<: *options
      OVERWATCH_CLUSTER_CERTIFICATE: /certificates/c.crt
      OVERWATCH_CLUSTER_KEY: /certificates/c.key
    ports: ["127.0.0.1:8763:8765"]
    volumes: ["data-c:/var/lib/overwatch", "certificate-c:/certificates:ro"]

volumes: # one letter alone would be a drive of Windows
  certificates:
  certificate-a:
  certificate-b:
  certificate-c:
  data-a:
  data-b:
  data-c:

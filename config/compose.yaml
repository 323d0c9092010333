# Three nodes as a cluster on one machine: docker compose -f config/compose.yaml up -d
# See docs/containers.md.
name: overwatch

x-image: &image
  image: overwatch
  build:
    context: ..
    dockerfile: config/Containerfile

x-node: &node
  <<: *image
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
  # Makes the authority of the cluster once, and new certificates with each `up`; nodes take them when they start.
  certificates:
    <<: *image
    network_mode: none
    entrypoint: ["/bin/sh", "-ec"]
    command:
      - |
        cd /var/lib/overwatch
        test -e ca.key || overwatch cluster init-ca "$$PWD"
        for node in a b c; do overwatch cluster issue "$$PWD" $$node --host $$node --replace; done
    volumes:
      - certificates:/var/lib/overwatch

  a:
    <<: *node
    hostname: a
    environment:
      <<: *options
      OVERWATCH_CLUSTER_CERTIFICATE: /certificates/a.crt
      OVERWATCH_CLUSTER_KEY: /certificates/a.key
    ports: ["127.0.0.1:8761:8765"]
    volumes: ["data-a:/var/lib/overwatch", "certificates:/certificates:ro"]

  b:
    <<: *node
    hostname: b
    environment:
      <<: *options
      OVERWATCH_CLUSTER_CERTIFICATE: /certificates/b.crt
      OVERWATCH_CLUSTER_KEY: /certificates/b.key
    ports: ["127.0.0.1:8762:8765"]
    volumes: ["data-b:/var/lib/overwatch", "certificates:/certificates:ro"]

  c:
    <<: *node
    hostname: c
    environment:
      <<: *options
      OVERWATCH_CLUSTER_CERTIFICATE: /certificates/c.crt
      OVERWATCH_CLUSTER_KEY: /certificates/c.key
    ports: ["127.0.0.1:8763:8765"]
    volumes: ["data-c:/var/lib/overwatch", "certificates:/certificates:ro"]

volumes: # one letter alone would be a drive of Windows
  certificates:
  data-a:
  data-b:
  data-c:

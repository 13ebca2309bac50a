# A Compose project whose application expects zookeeper:2181. See ../../compose.md.
#
#   zkd cluster up zk --alias zookeeper
#   docker compose up --detach
#   docker compose down

services:
  app:
    image: ${APP_IMAGE:-zookeeper:3.9}
    # A placeholder for your application. It creates a znode and keeps running.
    command: bash -c 'zkCli.sh -server zookeeper:2181 create /hello compose && exec sleep infinity'
    stop_grace_period: 1s
    networks: [default, zookeeper]

networks:
  # zkd owns this network, so "docker compose down" does not try to remove it.
  zookeeper:
    name: zkd-${ZKD_CLUSTER:-zk}
    external: true

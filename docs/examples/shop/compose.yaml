# An application behind a balancer, with its configuration and a job that runs once.
#
# Build the image "zkd" with bin/images/zkd/build in a clone of zkd. Then run these commands in this folder:
#
#   zkd cluster up zk
#   docker compose up --detach
#   curl http://127.0.0.1:8080/
#   VERSION=2 ./deploy.sh
#   zkd lb rm web --force; docker compose down

x-zkd: &zkd
  image: zkd
  environment:
    ZKD_CLUSTER: zk
  # A container that has the engine's socket controls the whole host.
  volumes:
    - /var/run/docker.sock:/var/run/docker.sock
    - .:/shop:ro
  networks: [zkd-zk]
  restart: unless-stopped

services:
  web:
    image: node:26
    entrypoint: [node, /shop/server.mjs]
    volumes: ['.:/shop:ro']
    environment:
      VERSION: ${VERSION:-1}
    labels:
      zkd.service: web
      zkd.port: '3000'
      zkd.network: front
    networks: [front]
    deploy:
      replicas: 2
    restart: unless-stopped

  agent:
    <<: *zkd
    command: containers agent --explicit

  delivery:
    <<: *zkd
    command: config sync shop --service web --path /tmp/shop.json --format json --watch

  # These two end when they have done their work.
  configuration:
    <<: *zkd
    command: config apply /shop/shop.properties --app shop --yes
    restart: 'no'
  balancer:
    <<: *zkd
    command: lb up web --network front --publish 8080 --check-path /
    restart: 'no'

  # One of the two works, and the other takes over.
  job:
    <<: *zkd
    command: leader run /leaders/shop -- sh -c 'while sleep 10; do echo cleaning up; done'
    environment:
      ZKD_CONNECT: zkd-zk-1:2181,zkd-zk-2:2182,zkd-zk-3:2183
    volumes: []
    deploy:
      replicas: 2

networks:
  front:
  zkd-zk:
    external: true

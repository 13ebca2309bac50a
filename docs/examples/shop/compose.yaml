# A web service behind a balancer, with its configuration and a migration. See ../../compose.md.
x-zkd:
  cluster: { size: 3 }
  config: config.yaml

services:
  migrate:
    build: .
    command: echo migrated
    x-zkd:
      lock: /locks/migrate

  web:
    build: .
    environment:
      VERSION: ${VERSION:-1}
    deploy: { replicas: 2 }
    restart: unless-stopped
    depends_on:
      migrate: { condition: service_completed_successfully }
    labels:
      zkd.service: web
      zkd.port: '3000'
    x-zkd:
      config: shop:/tmp/shop.json
      balancer: { publish: 8080, checkPath: / }

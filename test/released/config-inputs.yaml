# Files for "zkd config apply". Each is applied once without --app and once with "--app shop", or with its own "app".
# "file" is the name under which zkd gets it; "-" is stdin. config-results.json has the result of each call.
nested YAML:
  file: config.yaml
  text: |
    shop:
      color: blue
      db:
        url: jdbc:postgresql://db/shop
        pool.size: 10
    orders:
      color: red
YAML scalars:
  file: config.yml
  text: |
    shop:
      octal: 010
      hex: 0x1F
      version: 1.10
      switch: on
      date: 2024-01-02
      quoted: "a\tb"
      single: 'it''s'
      commented: blue # not red
      unicode: zwölf
      placeholder: ${HOME}
YAML without values:
  file: config.yaml
  text: |
    shop:
      empty: ''
      nothing:
      tilde: ~
      word: null
YAML block scalars:
  file: config.yaml
  text: |
    shop:
      literal: |
        one
        two
      folded: >-
        one
        two
YAML lists:
  file: config.yaml
  text: |
    shop:
      hosts: [a, b]
      routes:
        - id: one
          uri: http://one
        - id: two
YAML with an empty list and map:
  file: config.yaml
  text: |
    shop:
      color: blue
      hosts: []
      options: {}
YAML anchors:
  file: config.yaml
  text: |
    shop: &common
      color: blue
    orders: *common
YAML merge key:
  file: config.yaml
  text: |
    shop: &common
      color: blue
      size: small
    orders:
      <<: *common
      size: large
YAML tags:
  file: config.yaml
  text: |
    shop:
      bytes: !!binary AAH+/w==
      text: !!str 1
      password: !secret
YAML key with a value and children:
  file: config.yaml
  text: |
    shop:
      db: postgres
      db.url: jdbc:postgresql://db/shop
YAML key with a slash:
  file: config.yaml
  text: |
    shop:
      client/mp-rest/url: http://stock:8080
YAML map key with a slash:
  file: config.yaml
  text: |
    shop:
      cors:
        '[/api/**]': allowed
YAML key twice:
  file: config.yaml
  text: |
    shop:
      color: blue
      color: red
YAML without a space after a colon:
  file: config.yaml
  text: |
    shop:
      db:
        url:jdbc
YAML with a byte order mark and CRLF:
  file: config.yaml
  text: "\uFEFFshop:\r\n  color: blue\r\n"
YAML with dotted keys at the top:
  file: config.yaml
  text: |
    shop.color: blue
    shop/size: large
invalid YAML:
  file: config.yaml
  text: |
    shop: [a
empty file:
  file: config.yaml
  text: ''
JSON:
  file: config.json
  text: |
    {"shop": {"port": 8080, "ratio": 1.50, "on": true, "hosts": ["a", "b"], "text": "a\n\u00e4"}}
JSON with a comment:
  file: config.json
  text: |
    {
      "shop": {
        "enabled": true // for now
      }
    }
Spring YAML:
  file: application.yml
  text: |
    spring:
      application:
        name: shop
    server:
      port: 8080
Spring YAML with spring.profiles:
  file: application.yml
  text: |
    spring:
      profiles: live
    port: 8080
Spring YAML with on-profile:
  file: application.yml
  text: |
    spring.config.activate.on-profile: live
    port: 8080
Spring YAML with active profiles:
  file: application.yml
  text: |
    spring:
      profiles:
        active: live
    server:
      port: 8080
Spring YAML with a profile expression:
  file: application.yml
  text: |
    spring:
      profiles: '!test'
    port: 8080
Spring YAML for a cloud platform:
  file: application.yml
  text: |
    spring:
      config.activate.on-cloud-platform: kubernetes
    port: 8080
Spring YAML with several documents:
  file: application.yml
  text: |
    port: 80
    hosts: [a, b]
    ---
    hosts: [c]
    ---
    spring.config.activate.on-profile: live, test
    port: 8080
Spring YAML named after a profile:
  file: application-live.yml
  text: |
    server:
      port: 8080
Spring YAML with the profile in --app:
  file: application-live.yml
  app: shop,live
  text: |
    spring:
      profiles: live
    port: 8080
Spring YAML with another profile in --app:
  file: application.yml
  app: shop,test
  text: |
    spring:
      profiles: live
    port: 8080
properties:
  file: application.properties
  text: |
    # A comment
    ! Another one
    server.port=8080
    db.url : jdbc:postgresql://db/shop
    greeting.text Hello \
        world\u0021
    db.hosts[0]=a
    db.hosts[1]=b
    server.port=9090
properties with slashes:
  file: application.properties
  text: |
    org.example.StockClient/mp-rest/url=http://stock:8080
    codec.opus/48000=750
properties that differ in a slash:
  file: application.properties
  text: |
    shop.a/b=slash
    shop.a.b=dot
properties with an empty parent:
  file: application.properties
  text: |
    shop.a=
    shop.a.b=1
properties with several documents:
  file: application.properties
  text: |
    server.port=80
    #---
    spring.config.activate.on-profile=live
    server.port=8080
properties in Latin-1:
  file: application.properties
  encoding: latin1
  text: |
    shop.count=zwölf
nested YAML named .properties:
  file: application.properties
  text: |
    shop:
      color: blue
flat YAML named .properties:
  file: application.properties
  text: |
    shop.color: "blue" # not red
    shop.hosts: [a, b]
dotenv:
  file: .env
  text: |
    # A comment
    DB_URL=postgres://db/shop # not this
    export MODE=live
    DOUBLE="one\ntwo"
    SINGLE='$HOME\n'
    EMPTY=
dotenv with a reference:
  file: shop.env
  text: |
    HOST=db
    URL=postgres://${HOST}/shop
dotenv with an escaped single quote:
  file: shop.env
  text: |
    TEXT='it\'s'
dotenv with colons:
  file: shop.env
  text: |
    MODE: live
dotenv named .env.local:
  file: .env.local
  text: |
    MODE=live
dotenv named env.example:
  file: env.example
  text: |
    MODE=live
YAML named .env:
  file: shop.env
  text: |
    shop:
      color: blue
YAML named .env that contains an assignment:
  file: shop.env
  text: |
    shop:
      script: "one
        two"
    a=b:
      color: blue
YAML named .env.yaml:
  file: .env.yaml
  text: |
    shop:
      color: blue
YAML without an extension:
  file: my config
  text: |
    shop:
      color: blue
properties named in capitals:
  file: SHOP.PROPERTIES
  text: |
    shop.color=blue
YAML on stdin:
  file: '-'
  text: |
    shop:
      color: blue
properties on stdin:
  file: '-'
  text: |
    shop.color=blue
YAML with binary data:
  file: config.yaml
  text: |
    shop:
      bytes: !!binary AAH+/w==
YAML with an empty string:
  file: config.yaml
  text: |
    shop:
      empty: ''

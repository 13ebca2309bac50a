# Save as .gitlab-ci.yml
test:
  image: node:26
  services: ['docker:dind']
  variables:
    DOCKER_HOST: tcp://docker:2376
    DOCKER_TLS_CERTDIR: /certs
    DOCKER_CERT_PATH: /certs/client
    DOCKER_TLS_VERIFY: '1'
  before_script:
    - npm install --global ./vendor/zkd.tgz
  script:
    - zkd cluster run --size 1 --bind 0.0.0.0 --logs zk-logs -- make test
  artifacts:
    when: always
    paths: [zk-logs]

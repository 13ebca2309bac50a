# Save as .github/workflows/service.yml
name: service
on: [push, pull_request]

jobs:
  test:
    runs-on: ubuntu-latest
    env:
      ZKD_CLUSTER: ci-${{ github.run_id }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm install --global ./vendor/zkd.tgz
      - run: zkd cluster up --size 1 --client-port auto
      - run: zkd containers run --service shop --port 80 --replicas 2 --wait nginx:1.28
      - run: zkd containers ls
      - run: zkd cluster env --format github
      - run: make test
      - if: always()
        run: zkd cluster down --services --volumes

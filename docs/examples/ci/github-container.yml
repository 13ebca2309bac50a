# Save as .github/workflows/test.yml
name: test
on: [push, pull_request]

jobs:
  test:
    runs-on: ubuntu-latest
    container:
      image: node:26
      options: --dns-option ndots:0 --dns-search .
    steps:
      - uses: actions/checkout@v7
      - run: npm install --global ./vendor/zkd.tgz
      - run: zkd cluster run --network ${{ job.container.network }} -- make test

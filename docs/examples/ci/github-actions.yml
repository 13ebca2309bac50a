# Save as .github/workflows/test.yml
name: test
on: [push, pull_request]

jobs:
  test:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - name: Install zkd from the archive in this repository
        run: npm install --global ./vendor/zkd.tgz
      - name: Run the tests
        run: zkd cluster run --size 1 --logs zk-logs -- make test
      - name: Keep the server logs of a failed run
        if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: zk-logs
          path: zk-logs

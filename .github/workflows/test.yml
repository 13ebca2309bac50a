name: test
on:
  push:
    branches: [main]
  pull_request:
  # release.yml runs these jobs for the commit of a tag.
  workflow_call:

permissions:
  contents: read

jobs:
  check:
    name: Static checks
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm ci --ignore-scripts
      - run: npm run build
      - run: npm run check

  linux:
    name: Shard ${{ matrix.shard }} with ${{ matrix.image || 'the built image' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        image: ['', 'zookeeper:3.9', 'zookeeper:3.10']
        shard: [1/4, 2/4, 3/4, 4/4]
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      # Root installs what the tests need. Ubuntu has no package of Chromium, so the browser tests do not run.
      - run: sudo env "PATH=$PATH" ${IMAGE:+"ZKD_TEST_IMAGE=$IMAGE"} npm run test:all -- --shard="$SHARD"
        env:
          IMAGE: ${{ matrix.image }}
          SHARD: ${{ matrix.shard }}

  macos:
    name: Fast tests on macOS
    runs-on: macos-15
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm ci --ignore-scripts
      - run: npm run build
      - run: npm run test:unit

name: release
on:
  push:
    tags: ['v[0-9]+.[0-9]+.[0-9]+']

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/test.yml

  build:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm ci --ignore-scripts
      - run: npm run release -- "$GITHUB_REF_NAME" --check --repository "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: release

  start:
    name: Start the archive on ${{ matrix.runner }}
    needs: build
    runs-on: ${{ matrix.runner }}
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm, macos-15, macos-15-intel]
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with:
          name: release
          path: release
      - uses: ./
        with:
          from: release
      - run: zkd cluster --help
      # The helper loads koffi and the system's GSSAPI before it reads a request. It prints nothing unless that fails.
      - name: Load koffi
        run: |
          cd "$RUNNER_TEMP"/zkd/lib/zkd/zkd-*/libexec
          failure=$(./node zkd/dist/helpers/kerberos-helper.js </dev/null)
          echo "$failure"
          test -z "$failure"

  image:
    needs: [test, start]
    runs-on: ${{ matrix.runner }}
    permissions:
      contents: read
      packages: write
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm ci --ignore-scripts
      - run: bin/publish image
        env:
          GH_TOKEN: ${{ github.token }}

  publish:
    needs: image
    runs-on: ubuntu-24.04
    permissions:
      contents: write
      packages: write
      id-token: write
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: actions/download-artifact@v8
        with:
          name: release
          path: release
      - run: bin/publish release
        env:
          GH_TOKEN: ${{ github.token }}
      # npm accepts this only after the owner has published the first version by hand.
      # See docs/development/releasing.md.
      - if: vars.PUBLISH_TO_NPM == 'true'
        run: bin/publish package

#!/usr/bin/env node
// The package.json next to this file makes it CommonJS, because Node's loader for ES modules would delay every command.

// Reading `engines` from package.json would cost time.
const oldestRelease = 26;

if (Number.parseInt(process.versions.node, 10) < oldestRelease) {
  process.stderr.write(`Error: zkd needs Node.js ${oldestRelease} or later, but this is v${process.versions.node}\n`);
  process.stderr.write(`Try:   Install Node.js ${oldestRelease}, and put it first on your PATH\n`);
  process.exit(1);
}

const { load } = require('./lib/compiled.cjs');

void load('main.js').execute();

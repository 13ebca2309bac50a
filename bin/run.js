#!/usr/bin/env node
// The package.json next to this file makes it CommonJS, because Node's loader for ES modules would delay every command.
const { load } = require('./lib/compiled.cjs');

void load('main.js').execute();

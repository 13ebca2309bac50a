#!/usr/bin/env node
// Runs zkd from the TypeScript sources. Each state of the sources is built once, into its own folder, so that
// a new build does not remove files that a running zkd still loads. The folder has no manifest: oclif reads the
// commands themselves, and finds new ones.
const { createHash } = require('node:crypto');
const {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
} = require('node:fs');
const { join } = require('node:path');
const { stripVTControlCharacters } = require('node:util');

const root = join(__dirname, '..');
const builds = join(root, '.cache/dev');
/** The number of builds to keep. Older ones are removed. */
const MAX_BUILDS = 10;
/** What a build depends on, besides `src`. */
const BUILD_FILES = [
  'package.json',
  'package-lock.json',
  '.config/rolldown.config.js',
  'bin/lib/bundle.js',
  'bin/lib/first-use.js',
];

function hashSources() {
  const sources = readdirSync(join(root, 'src'), { recursive: true }).map((path) => `src/${path}`);
  const hash = createHash('sha256');
  for (const path of [...sources.sort(), ...BUILD_FILES]) {
    const { mtimeMs, size } = statSync(join(root, path));
    hash.update(`${path} ${mtimeMs} ${size}\n`);
  }
  return hash.digest('hex').slice(0, 16);
}

async function build(folder) {
  const { bundleInto } = await import('./lib/bundle.js');
  const part = `${folder}.${process.pid}`;
  mkdirSync(part, { recursive: true });
  try {
    // The comments that name each part's source file would take a quarter of the build time.
    await bundleInto(join(part, 'dist'), { experimental: { attachDebugInfo: 'none' }, logLevel: 'silent' });
    copyFileSync(join(root, 'package.json'), join(part, 'package.json'));
    symlinkSync(join(root, 'bin'), join(part, 'bin'));
    renameSync(part, folder);
  } catch (error) {
    rmSync(part, { recursive: true, force: true });
    // Another process may have finished the same build first.
    if (!existsSync(folder)) throw error;
  }
  const changedAtMs = (name) => statSync(join(builds, name), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  const old = readdirSync(builds).sort((a, b) => changedAtMs(b) - changedAtMs(a));
  for (const name of old.slice(MAX_BUILDS)) rmSync(join(builds, name), { recursive: true, force: true });
}

async function main() {
  const { requireBuildNode } = await import('./lib/build-node.js');
  requireBuildNode('run "npm ci"');
  const folder = join(builds, hashSources());
  try {
    if (!existsSync(folder)) await build(folder);
  } catch (error) {
    process.stderr.write(`${process.stderr.isTTY ? error.message : stripVTControlCharacters(error.message)}\n`);
    process.exit(1);
  }
  await require(join(folder, 'dist/main.js')).execute();
}

void main();

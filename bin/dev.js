#!/usr/bin/env node
// Runs zkd from the TypeScript sources. Each state of the sources is built once, into its own folder, so that
// a new build does not remove files that a running zkd still loads. The folder has no manifest: oclif reads the
// commands themselves, and finds new ones.
import { createHash } from 'node:crypto';
import { copyFileSync, existsSync, mkdirSync, readdirSync, renameSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { stripVTControlCharacters } from 'node:util';

const root = fileURLToPath(new URL('..', import.meta.url));
const builds = join(root, '.cache/dev');
/** The number of builds to keep. Older ones are removed. */
const MAX_BUILDS = 10;

function hashSources() {
  const sources = readdirSync(join(root, 'src'), { recursive: true }).map((path) => `src/${path}`);
  const hash = createHash('sha256');
  for (const path of [...sources.sort(), 'package.json', 'package-lock.json', '.config/rolldown.config.js']) {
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

const folder = join(builds, hashSources());
try {
  if (!existsSync(folder)) await build(folder);
} catch (error) {
  process.stderr.write(`${process.stderr.isTTY ? error.message : stripVTControlCharacters(error.message)}\n`);
  process.exit(1);
}
await createRequire(import.meta.url)(join(folder, 'dist/main.js')).execute({ dir: folder });

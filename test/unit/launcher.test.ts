/** The launcher of the archive, with `true` in the place of Node.js. */
// @module-tag linux
import { copyFile, mkdir, mkdtemp, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it, onTestFinished } from 'vitest';

it.each([
  [96_000, false],
  [100_000, true],
])('a variable db.url of %d bytes causes a warning: %s', async (size, warns) => {
  const folder = await mkdtemp(join(tmpdir(), 'zkd-launcher-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  for (const name of ['bin', 'libexec']) await mkdir(join(folder, name));
  await copyFile('bin/lib/release/launcher.sh', join(folder, 'bin/zkd'));
  await symlink('/bin/true', join(folder, 'libexec/node'));
  const env = { 'db.url': 'x'.repeat(size) };
  const { stderr } = await execa('/bin/sh', [join(folder, 'bin/zkd')], { env, extendEnv: false });
  expect(stderr.includes('exceed 96 KB')).toBe(warns);
});

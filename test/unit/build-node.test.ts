/** The release of Node that zkd requires. test/e2e/setup.test.ts covers the same check in bin/setup. */
import { cp, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { beforeAll, describe, expect, it } from 'vitest';
import { REQUIRED_RELEASE } from '../../bin/lib/build-node.js';
import { pretend } from '../support/machines/setup-sandbox.js';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const REQUIREMENT = `Node.js ${REQUIRED_RELEASE} or later`;
const OLDER = `${REQUIRED_RELEASE - 1}.9.0`;

/** A clone without packages, whose zkd only prints a word. */
let clone: string;
beforeAll(async () => {
  clone = await mkdtemp(join(tmpdir(), 'zkdtest-clone-'));
  for (const part of ['bin', 'package.json']) await cp(join(ROOT, part), join(clone, part), { recursive: true });
  await writeFile(join(clone, 'bin/lib/compiled.cjs'), 'exports.load = () => ({ execute: () => console.log("runs") })');
  return () => rm(clone, { recursive: true });
});

function runOn(version: string, program: string) {
  const env = { ...pretend('process.versions', 'node', version), PATH: clone };
  return execa(process.execPath, [join(clone, program)], { env, reject: false });
}

it.each(['README.md', 'CONTRIBUTING.md', 'docs/installation.md', 'bin/setup'])('%s names the release', async (file) => {
  const text = await readFile(join(ROOT, file), 'utf8');
  expect(text.replaceAll('\n', ' ')).toContain(REQUIREMENT);
});

it.each(['bin/lib/build.js', 'bin/lib/prepare.js', 'bin/dev.js'])(
  '%s rejects an older release before it needs a package or npm',
  async (program) => {
    const { exitCode, stderr } = await runOn(OLDER, program);
    expect(stderr).toContain(`needs ${REQUIREMENT}. This is v${OLDER}.`);
    expect(exitCode).toBe(1);
  },
);

describe('bin/run.js', () => {
  it.each([`${REQUIRED_RELEASE}.0.0`, '100.0.0'])('runs on Node %s', async (version) => {
    expect(await runOn(version, 'bin/run.js')).toMatchObject({ exitCode: 0, stdout: 'runs' });
  });

  it('rejects an older release', async () => {
    const { exitCode, stdout, stderr } = await runOn(OLDER, 'bin/run.js');
    expect({ exitCode, stdout }).toEqual({ exitCode: 1, stdout: '' });
    expect(stderr).toContain(`Error: zkd needs ${REQUIREMENT}, but this is v${OLDER}\nTry:`);
  });
});

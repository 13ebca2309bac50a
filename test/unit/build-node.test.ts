/** The releases of Node that can build zkd. test/e2e/setup.test.ts covers the same check in bin/setup. */
import { cp, mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { describe, expect, it, onTestFinished } from 'vitest';
import { BUILD_RANGE, canBuildWith, describeBuildRange } from '../../bin/lib/build-node.js';
import { pretend } from '../support/machines/setup-sandbox.js';

interface LockFile {
  readonly packages: Record<string, { readonly os?: string[]; readonly engines?: { readonly node?: string } }>;
}

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const read = (file: string): Promise<string> => readFile(join(ROOT, file), 'utf8');

describe('the range of Node for the build', () => {
  // npm leaves out a native package whose range does not match. For other packages, it only warns.
  it('is that of the native packages in the lock file', async () => {
    const { packages } = JSON.parse(await read('package-lock.json')) as LockFile;
    const ranges = Object.values(packages).flatMap(({ os, engines }) => (os && engines?.node) ?? []);
    const allowsEverySupportedRelease = (range: string): boolean => /(^|\|\| )>= ?(1?\d(\.\d+)*|20)$/.test(range);
    expect(new Set(ranges.filter((range) => !allowsEverySupportedRelease(range)))).toEqual(new Set([BUILD_RANGE]));
  });

  it('has a gap between its two oldest lines', () => {
    const versions = ['18.20.8', '20.18.3', '20.19.0', '21.7.3', '22.2.0', '22.11.0', '22.12.0', '23.0.0', '26.1.0'];
    expect(versions.filter(canBuildWith)).toEqual(['20.19.0', '22.12.0', '23.0.0', '26.1.0']);
  });

  it('is summarized in README.md', async () => {
    const [, older, newer] = /^\^(\d+\.\d+)\.0 \|\| >=(\d+\.\d+)\.0$/.exec(BUILD_RANGE) ?? [];
    expect(await read('README.md')).toContain(`Node.js ${newer} or later (or ${older})`);
  });

  it.each(['CONTRIBUTING.md', 'docs/installation.md', 'bin/setup'])('is named in %s', async (file) => {
    expect((await read(file)).replaceAll('\n', ' ')).toContain(describeBuildRange());
  });
});

it.each(['bin/lib/build.js', 'bin/lib/prepare.js', 'bin/dev.js'])(
  '%s rejects another release before it needs a package or npm',
  async (program) => {
    const clone = await mkdtemp(join(tmpdir(), 'zkdtest-clone-'));
    onTestFinished(() => rm(clone, { recursive: true, force: true }));
    await cp(join(ROOT, 'bin'), join(clone, 'bin'), { recursive: true });
    const env = { ...pretend('process.versions', 'node', '22.11.0'), PATH: clone };
    const { exitCode, stderr } = await execa(process.execPath, [join(clone, program)], { env, reject: false });
    expect(stderr).toContain(`needs ${describeBuildRange()}. This is v22.11.0.`);
    expect(exitCode).toBe(1);
  },
);

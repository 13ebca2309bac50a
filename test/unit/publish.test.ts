/** Runs bin/publish with stand-ins for docker and gh, which record their arguments. */
// @module-tag linux
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { describe, expect, it, onTestFinished } from 'vitest';

const PUBLISH = fileURLToPath(new URL('../../bin/publish', import.meta.url));
const WORKFLOW = {
  GITHUB_REF_NAME: 'v1.2.3',
  GITHUB_REPOSITORY: 'Owner/zkd',
  GITHUB_ACTOR: 'owner',
  GH_TOKEN: 'token',
};

/** Returns the first words of each call. `view` is the shell code with which `gh release view` responds. */
async function publishRelease(view: string): Promise<string[]> {
  const folder = mkdtempSync(join(tmpdir(), 'zkd-publish-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const calls = join(folder, 'calls');
  const script = `#!/bin/sh\necho "$1 $2" >>'${calls}'\nif [ "$2" = view ]; then ${view}; fi\n`;
  for (const name of ['docker', 'gh']) writeFileSync(join(folder, name), script, { mode: 0o755 });
  await execa(PUBLISH, ['release'], { env: { ...WORKFLOW, PATH: `${folder}:/usr/bin:/bin` } });
  return readFileSync(calls, 'utf8').trimEnd().split('\n');
}

describe('bin/publish release', () => {
  const first = ['release view', 'login ghcr.io', 'buildx imagetools'];

  it('creates a draft, uploads the files, and then publishes it', async () => {
    expect(await publishRelease('exit 1')).toEqual([...first, 'release create', 'release upload', 'release edit']);
  });

  it('continues with the draft of a failed run', async () => {
    expect(await publishRelease('echo true')).toEqual([...first, 'release upload', 'release edit']);
  });

  it('changes neither the files nor the image tags of a published release', async () => {
    expect(await publishRelease('echo false')).toEqual(['release view']);
  });
});

/** What a failed scenario leaves behind, in a file that removes its ensembles after each test. */
import { readFile, rm } from 'node:fs/promises';
import { afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { docker, expectNothingLeft, listResources, useEnsembles } from '../support/scenario.js';

const DUMP = new URL('../../test-results/a-test-throws/', import.meta.url);

describe.each([undefined, '1'])('if ZKD_KEEP_FAILED is %s', (setting) => {
  const ensembles = useEnsembles();
  let failed = '';
  afterEach(() => ensembles.removeAll());
  beforeAll(() => {
    vi.stubEnv('ZKD_KEEP_FAILED', setting);
    return async () => {
      vi.unstubAllEnvs();
      await docker('volume', 'rm', '--force', failed);
      await rm(DUMP, { recursive: true, force: true });
    };
  });

  /** Creates an ensemble that consists of one volume, and returns the name of both. */
  function createEnsemble(): Promise<string> {
    const name = ensembles.name();
    return docker('volume', 'create', '--label', `zkd.cluster=${name}`, name);
  }

  it.fails('a test throws', async () => {
    failed = await createEnsemble();
    throw new Error('This is the failure that the next tests examine.');
  });

  it('its ensemble is in the dump', async () => {
    expect(await readFile(new URL(`${failed}.txt`, DUMP), 'utf8')).toContain(failed);
  });

  it('a later ensemble is removed', async () => {
    const later = await createEnsemble();
    await ensembles.removeAll();
    await expectNothingLeft(later);
  });

  it('its own ensemble stays only on request', async () => {
    expect((await listResources(failed)).volumes).toEqual(setting ? [failed] : []);
  });
});

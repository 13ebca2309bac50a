/** Files for `config apply` keep their meaning. The samples and their results are in test/released. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { openFakeSession } from '../fakes/fake-session.js';
import { CALLS, prepareCall, readStoredKeys, type Call, type StoredKeys } from '../released/config-inputs.js';
import { readSample } from '../released/samples.js';
import { createZnodeWorld } from '../support/worlds/znode-world.js';

interface Result {
  readonly exitCode: number;
  readonly keys: StoredKeys;
}

const RESULTS = JSON.parse(readSample('config-results.json')) as Record<string, Result>;

const folder = await mkdtemp(join(tmpdir(), 'zkd-released-'));
afterAll(() => rm(folder, { recursive: true }));

async function apply(call: Call): Promise<Result> {
  const world = createZnodeWorld('config');
  const { args, input } = prepareCall(call, folder);
  const { exitCode } = await world.run('apply', args, { input });
  const session = await openFakeSession(world.znodes);
  const keys = await readStoredKeys(session, '/config');
  await session.close();
  return { exitCode, keys };
}

it.each(CALLS)('config apply has the recorded result for $title', async (call) => {
  expect(await apply(call)).toEqual(RESULTS[call.title]);
});

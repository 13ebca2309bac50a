/** Files for `config apply` keep their meaning. Samples, and what each release stored for them: test/released. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { afterAll, expect, it } from 'vitest';
import { openFakeSession } from '../fakes/fake-session.js';
import { CORRECTIONS, KNOWN_DIFFERENCES, type Result } from '../released/config-differences.js';
import { CALLS, prepareCall, readStoredKeys, type Call, type StoredKeys } from '../released/config-inputs.js';
import { LATEST_RELEASE, RELEASES } from '../released/releases.js';
import { readSample } from '../released/samples.js';
import { createZnodeWorld } from '../support/worlds/znode-world.js';

const folder = await mkdtemp(join(tmpdir(), 'zkd-released-'));
afterAll(() => rm(folder, { recursive: true }));

const readResults = (release: string): Record<string, Result> =>
  JSON.parse(readSample(`${release}/config-results.json`)) as Record<string, Result>;

async function apply(call: Call, stored: StoredKeys = {}): Promise<Result> {
  const world = createZnodeWorld('config');
  for (const [path, value] of Object.entries(stored))
    world.znodes.put(`/config/${path}`, {
      data: typeof value === 'string' ? value : Buffer.from(value.base64, 'base64'),
    });
  const { args, input } = prepareCall(call, folder);
  const { exitCode } = await world.run('apply', args, { input });
  const session = await openFakeSession(world.znodes);
  const keys = await readStoredKeys(session, '/config');
  await session.close();
  return { exitCode, keys };
}

const latest = readResults(LATEST_RELEASE);

it.each(CALLS)('config apply has the result of the latest release for $title', async (call) => {
  expect(await apply(call)).toEqual(latest[call.title]);
});

/** The calls with several results, each with a release that accepted it and the keys that this release stored. */
const DISPUTED = RELEASES.flatMap((release) => {
  const results = readResults(release);
  return CALLS.flatMap((call) => {
    const { title } = call;
    const isDisputed = KNOWN_DIFFERENCES.some((each) => each.title === title);
    const result = results[title];
    return isDisputed && result?.exitCode === 0 ? [{ release, title, call, keys: result.keys }] : [];
  });
});

it.each(DISPUTED)('config apply keeps the keys that $release stored for $title', async ({ call, keys }) => {
  const pruning: Call = { ...call, flags: [...call.flags, '--prune'] };
  expect(await apply(pruning, keys)).toEqual({ exitCode: 0, keys });
});

it.each(RELEASES)(
  'the files that %s accepted have the same result in the latest release, except for known differences',
  (release) => {
    const results = readResults(release);
    expect(Object.keys(results).sort()).toEqual(CALLS.map(({ title }) => title).sort());
    // Accepting a call that used to be a usage error breaks no script.
    const accepted = Object.keys(results).filter((title) => results[title]?.exitCode === 0);
    const different = accepted.filter((title) => !isDeepStrictEqual(results[title], latest[title]));
    const expected = [...KNOWN_DIFFERENCES, ...CORRECTIONS];
    const known = expected.filter(({ releases }) => releases.includes(release)).map(({ title }) => title);
    expect(different.sort()).toEqual(known.sort());
  },
);

import { beforeEach, expect, it } from 'vitest';
import type { Labels } from '../../../../src/engine/index.js';
import { findAbandoned, hasRunEnded } from '../../../../src/services/recipes/hold/term-record.js';
import { FakeEngine } from '../../../fakes/fake-engine.js';
import { FakeZooKeeper, openFakeSession } from '../../../fakes/fake-session.js';

const PATH = '/leaders/cron';
const EARLIER = '2020-01-01T00:00:00.000Z';

let engine: FakeEngine;
beforeEach(async () => {
  engine = new FakeEngine();
  engine.addImage('cron:1');
  for (const name of ['cron', 'guard'])
    await engine.startContainer(await engine.createContainer({ name, image: 'cron:1' }));
});

/** Records a term for the current run of the container "cron". */
async function record(name: string, { version = '1', ...overrides }: Labels = {}): Promise<void> {
  const term = { path: PATH, node: `${PATH}/gone`, container: 'cron', after: '', ...overrides };
  const labels = Object.entries(term).map(([key, value]) => [`zkd.term.${key}`, value] as const);
  await engine.createVolume(name, { 'zkd.term': version, ...Object.fromEntries(labels) });
}

it('the run of a term has ended if the next leader has started the same container', async () => {
  await record('first', { after: EARLIER });
  await record('next');
  expect(await hasRunEnded(engine, 'cron', 'first')).toBe(true);
  expect(await hasRunEnded(engine, 'cron', 'next')).toBe(false);
});

it.each<Labels>([{ container: 'guard' }, { version: '2' }])(
  'a record with %j does not show that the run of an unrecorded term has ended',
  async (labels) => {
    await record('other', labels);
    expect(await hasRunEnded(engine, 'cron', 'unrecorded')).toBe(false);
  },
);

it.each<[string, Labels]>([
  ['ran in a container that has restarted since', { guard: 'guard', 'guard-start': EARLIER }],
  ['ran on another host, with the id of a local process', { host: 'another-host', pid: String(process.pid) }],
  ['led an election whose znode has been removed since', { election: 'earlier' }],
])("a candidate's container is abandoned if the zkd that started it %s", async (_, labels) => {
  await record('earlier', labels);
  const session = () => openFakeSession(new FakeZooKeeper());
  expect(await findAbandoned({ engine, session, path: PATH, container: 'cron' })).toMatchObject([{ name: 'cron' }]);
});

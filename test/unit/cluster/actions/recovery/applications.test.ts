/** What a recovery says about applications that could lose their own data. */
import { describe, expect, it, vi } from 'vitest';
import { bringUp, rescueEnsemble, UP_WITH_STORED_SETTINGS } from '../../../../../src/cluster/index.js';
import { useFakeHostPorts } from '../../../../fakes/fake-host-ports.js';
import { interceptEngine } from '../../../../fakes/intercepted-engine.js';
import { failureOf } from '../../../../support/failure-of.js';
import { useQuickTime } from '../../../../support/run/quick-time.js';
import { createWorld, type World } from '../../../../support/worlds/ensemble-world.js';

useFakeHostPorts();
useQuickTime();

const REQUEST = { name: 'zk', timeoutMs: 20_000, yes: false, dryRun: false };
const UP = { ...UP_WITH_STORED_SETTINGS, ...REQUEST };
const ACCEPT = { ...UP, acceptDataLoss: true };

async function createLossy(path: string, lost: number[]): Promise<World> {
  const world = createWorld();
  await world.up({ timeoutMs: 20_000 });
  world.zooKeeper.write('zk', path);
  await world.stop();
  for (const id of lost) {
    await world.engine.removeContainer(`zkd-zk-${id}`);
    for (const kind of ['data', 'datalog']) await world.engine.removeVolume(`zkd-zk-${id}-${kind}`);
  }
  return world;
}

const contextOf = ({ engine, zooKeeper, observer }: World) => ({
  engine,
  probe: zooKeeper.probe,
  observer,
  signal: new AbortController().signal,
});

const warningsOf = (world: World): string[] => world.progressLines.filter((line) => /^warning: .*Solr/.test(line));

describe.each([
  ['/solr/live_nodes', [1, 2], /^(?!.*Kafka).*Stop all Solr nodes first/],
  ['/app', [1, 2, 3], /If Kafka, Solr or ClickHouse uses this ensemble, stop it first/],
])('with %s and the lost members %j', (path, lost, pattern) => {
  it('the refusal starts with the step for applications', async () => {
    const world = await createLossy(path, lost);
    const { suggestions } = await failureOf(bringUp(UP, contextOf(world)));
    expect(String(suggestions[0])).toMatch(pattern);
  });

  it('the dry run of an accepted loss warns', async () => {
    const world = await createLossy(path, lost);
    await bringUp({ ...ACCEPT, dryRun: true }, contextOf(world));
    expect(warningsOf(world)).toEqual([expect.stringMatching(pattern)]);
  });

  it('an accepted loss can be cancelled after the warning, before any member starts', async () => {
    const world = await createLossy(path, lost);
    const calls: string[] = [];
    const engine = interceptEngine(world.engine, ({ method }) => {
      calls.push(method);
    });
    const allowCancelling = () => Promise.reject(new Error('Ctrl-C'));
    await expect(bringUp(ACCEPT, { ...contextOf(world), engine, allowCancelling })).rejects.toThrow('Ctrl-C');
    expect(warningsOf(world)).toEqual([expect.stringMatching(pattern)]);
    expect(calls).not.toContain('startContainer');
  });
});

it('a rescue warns before its question, and does not wait', async () => {
  const world = await createLossy('/solr/live_nodes', [1, 2]);
  const confirm = vi.fn(() => Promise.resolve(warningsOf(world).length === 1));
  const allowCancelling = vi.fn();
  await rescueEnsemble(REQUEST, { ...contextOf(world), confirm, allowCancelling });
  expect(confirm).toHaveBeenCalledOnce();
  expect(allowCancelling).not.toHaveBeenCalled();
});

it('a recovery does not warn if the remaining data has no such application', async () => {
  const world = await createLossy('/app', [1, 2]);
  const allowCancelling = vi.fn();
  await bringUp(ACCEPT, { ...contextOf(world), allowCancelling });
  expect(warningsOf(world)).toEqual([]);
  expect(allowCancelling).not.toHaveBeenCalled();
});

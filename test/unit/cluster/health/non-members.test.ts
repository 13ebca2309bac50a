/** On real servers: test/soak/non-members.test.ts. */
import { describe, expect, it } from 'vitest';
import type { ExplicitSettings } from '../../../../src/cluster/model/settings.js';
import { countUnlisted, readLearnerCounts } from '../../../../src/servers/health/probes/learners.js';
import { checkStatus } from '../../../../src/cluster/health/status/status.js';
import type { ServerProbe } from '../../../../src/zookeeper/index.js';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { interceptEngine } from '../../../fakes/intercepted-engine.js';
import { useQuickTime } from '../../../support/run/quick-time.js';
import { createWorld, TEST_IMAGE, type World } from '../../../support/worlds/ensemble-world.js';
import { parseServerLine } from '../../../../src/zookeeper/server-line.js';

useFakeHostPorts();
useQuickTime();

describe('unlisted learners in an ensemble of three voters and an observer', () => {
  const servers = new Map(
    ['participant', 'participant', 'participant', 'observer'].map((role, index) => [
      index + 1,
      parseServerLine(`host:2888:3888:${role};2181`),
    ]),
  );
  const monitor = (counts: Record<string, number | string>): Map<string, string> =>
    new Map(Object.entries(counts).map(([key, count]) => [`zk_synced_${key}`, String(count)]));

  it.each<[string, number, ...Record<string, number | string>[]]>([
    ['all members', 0, { followers: 2, non_voting_followers: 0, observers: 1 }, { observers: 'null' }],
    ['a former voter', 1, { followers: 3, non_voting_followers: 1, observers: 1 }],
    ['a former voter while members are down', 1, { followers: 2, non_voting_followers: 1, observers: 0 }],
    ['a copy of a voter', 1, { followers: 3, non_voting_followers: 0, observers: 1 }],
    ['an additional observer', 1, { followers: 2, non_voting_followers: 0, observers: 2 }],
    ['an additional observer of a follower', 1, { followers: 2, observers: 1 }, { observers: 1 }],
  ])('are counted with %s', (_, expected, ...answers) => {
    expect(countUnlisted(answers.map(monitor).map(readLearnerCounts), servers)).toBe(expected);
  });
});

async function upWorld(explicitSettings: ExplicitSettings = {}): Promise<World> {
  const world = createWorld();
  await world.up({ explicitSettings, timeoutMs: 5000 });
  return world;
}

/** Returns a probe whose leader reports this number of non-voting followers. */
const withNonVoting = ({ zooKeeper }: World, count: () => number): ServerProbe =>
  zooKeeper.probeWith(async (address, word, options) => {
    const answer = await zooKeeper.probe(address, word, options);
    return answer.includes('zk_synced_followers') ? `${answer}zk_synced_non_voting_followers\t${count()}\n` : answer;
  });

const warningsOf = async ({ engine }: World, serverProbe: ServerProbe): Promise<string[]> =>
  ((await checkStatus(engine, 'zk', serverProbe)).status.warnings ?? []).map(String);

/** A line of /proc/net/tcp6 for a connection to port 2888. */
function connectionFrom(address: string): string {
  const hex = Buffer.from(address.split('.').map(Number).reverse()).toString('hex').toUpperCase();
  const mapped = '0000000000000000FFFF0000';
  return `   1: ${mapped}020012AC:0B48 ${mapped}${hex}:9C40 01 00000000:00000000\n`;
}

const addressOf = async ({ engine }: World, name: string): Promise<string> =>
  (await engine.findContainer(name))?.networks[0]?.address ?? '';

/** Returns an ensemble with the container "old" on its network. */
async function worldWithOldServer(): Promise<World> {
  const world = await upWorld();
  const { engine } = world;
  await engine.startContainer(await engine.createContainer({ name: 'old', image: TEST_IMAGE, network: 'zkd-zk' }));
  return world;
}

describe('a follower that is not a member', () => {
  it('causes a warning with its id and container, and the ensemble stays healthy', async () => {
    const world = await worldWithOldServer();
    const address = await addressOf(world, 'old');
    const logOf = (port: number, text: string): string => `[LearnerHandler-/${address}:${port}:o.a.z.s.q] - ${text}`;
    const connects = (id: number): string => logOf(40_000 + id, `Follower sid: ${id} not in the current config 1`);
    const leaves = (id: number): string => logOf(40_000 + id, '******* GOODBYE <null> ********');
    for (const line of [
      connects(8),
      'LEADING - LEADER ELECTION TOOK',
      connects(2),
      connects(5),
      connects(4),
      leaves(5),
    ])
      world.engine.log('zkd-zk-3', line);
    const { status } = await checkStatus(
      world.engine,
      'zk',
      withNonVoting(world, () => 1),
    );
    expect(status.healthy).toBe(true);
    expect(status.warnings?.map(String)).toEqual([
      expect.stringContaining(`(id 4, address ${address}, container old). To stop it: docker stop old`),
    ]);
  });

  it("is found among the leader's sockets if the log does not have it", async () => {
    const world = await worldWithOldServer();
    const addresses = await Promise.all(['old', 'zkd-zk-1', 'zkd-zk-2'].map((name) => addressOf(world, name)));
    const stdout = Buffer.from(addresses.map(connectionFrom).join(''));
    world.engine.onExec = (_, { command }) => (command.join(' ').includes('/proc/net/tcp6') ? { stdout } : {});
    expect(
      await warningsOf(
        world,
        withNonVoting(world, () => 1),
      ),
    ).toEqual([expect.stringContaining(`(address ${addresses[0]}, container old). To stop it: docker stop old`)]);
  });

  it('is locked out of a secure ensemble by new keys', async () => {
    const world = await upWorld({ secure: true });
    expect(
      await warningsOf(
        world,
        withNonVoting(world, () => 1),
      ),
    ).toEqual([expect.stringMatching(/: zkd cluster up zk --rotate-keys$/)]);
  });

  it('is not reported if it is gone at the second reading', async () => {
    const world = await upWorld();
    const counts = [1];
    expect(
      await warningsOf(
        world,
        withNonVoting(world, () => counts.pop() ?? 0),
      ),
    ).toEqual([]);
  });

  it('is not identified again by a watch', async () => {
    const world = await upWorld();
    const serverProbe = withNonVoting(world, () => 1);
    const first = await checkStatus(world.engine, 'zk', serverProbe);
    world.engine.calls.length = 0;
    const second = await checkStatus(world.engine, 'zk', serverProbe, { after: first.view });
    expect(second.status.warnings).toEqual(first.status.warnings);
    expect(world.engine.calls.filter(({ method }) => method === 'exec')).toEqual([]);
  });
});

it('a joining or leaving member is not reported as a non-member', async () => {
  const seen: string[] = [];
  let nonVotingChecks = 0;
  const countNonVoting = async (): Promise<number> => {
    const { view, status } = await checkStatus(world.engine, 'zk', world.zooKeeper.probe);
    const listed = view.members.find(({ id }) => id === status.cluster.leader)?.health.servers;
    return status.cluster.members.filter(({ id, state }) => state === 'running' && !listed?.has(id)).length;
  };
  let isResizing = false;
  const world: World = createWorld((engine) =>
    interceptEngine(engine, async ({ method }) => {
      if (!isResizing || !['exec', 'stopContainer'].includes(method)) return;
      const count = await countNonVoting();
      if (count > 0) nonVotingChecks += 1;
      seen.push(
        ...(await warningsOf(
          world,
          withNonVoting(world, () => count),
        )),
      );
    }),
  );
  await world.up();
  isResizing = true;
  for (const size of [5, 3]) {
    nonVotingChecks = 0;
    await world.up({ explicitSettings: { size }, yes: true, timeoutMs: 60_000 });
    expect(nonVotingChecks).toBeGreaterThan(0);
  }
  expect(seen.filter((warning) => !warning.startsWith('A resize'))).toEqual([]);
});

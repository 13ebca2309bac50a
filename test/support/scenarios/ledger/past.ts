/** The ordinary events in the past of an ensemble. None loses a write, and each ends with all servers serving. */
import { vi } from 'vitest';
import { changeFiles, DAMAGE } from '../../damage.js';
import { addressOf, cutOff } from '../../machines/network-cut.js';
import { docker } from '../../scenario.js';
import { readTree, writeFiller, type Client } from './client.js';
import { summarize } from './files.js';
import {
  control,
  idsOf,
  POLLING,
  readStatus,
  SNAP_COUNT,
  waitForLeader,
  withStandaloneServer,
  type Server,
  type Servers,
} from './servers.js';

/** More than the 500 transactions that a leader keeps in memory for its followers. */
const LONG_LAG = 520;

/** What events and accidents act on. */
export interface Scene {
  readonly servers: Servers;
  readonly client: Client;
  /** The leaders that have lost their quorum, the latest first. Their logs may have dropped proposals. */
  readonly formerLeaders: Server[];
  /** Returns the servers in an order that depends on the seed. */
  shuffle(servers: readonly Server[]): Server[];
  note(line: string): void;
}

function pick(scene: Scene, servers: readonly Server[]): Server {
  const [server] = scene.shuffle(servers);
  if (!server) throw new Error('There is no server to pick');
  return server;
}

/** Starts the first member as a standalone server, and then the whole ensemble. */
export async function growFromStandalone({ servers, client }: Scene): Promise<void> {
  const firstQuorum = servers.voters.slice(0, servers.quorum);
  const [first] = firstQuorum as [Server];
  await withStandaloneServer(first, async () => {
    client.start([first]);
    await client.waitForWrites(10);
    await client.stop();
  });
  // A quorum of new members would start with an empty tree.
  await control('start', firstQuorum);
  await waitForLeader(firstQuorum);
  await control('start', servers.except(...firstQuorum));
}

interface Failover {
  readonly isLeaderKilled?: boolean;
  /** Whether the new leader commits nothing before the old one returns. Only then can it send TRUNC. */
  readonly isIdle?: boolean;
}

/** Cuts the leader off, in a large ensemble with one follower, and lets it log proposals that the next epoch drops. */
async function failOver(scene: Scene, { isLeaderKilled, isIdle }: Failover): Promise<void> {
  const { servers, client } = scene;
  if (isIdle) await client.stop();
  const leader = await waitForLeader(servers.all);
  const followers = scene.shuffle(servers.voters.filter((voter) => voter !== leader));
  const minority = [...followers.slice(servers.quorum), leader];
  const majority = servers.except(...minority);
  const addresses = await Promise.all(majority.map(({ container }) => addressOf(container)));
  const proposer = await client.openProposer(leader);
  const heals: (() => Promise<unknown>)[] = [];
  for (const { container } of minority) heals.push(await cutOff(container, ...addresses));
  const proposals = await proposer.propose(3);
  if (isLeaderKilled) await control('kill', [leader]);
  await waitForLeader(majority.filter(({ isVoter }) => isVoter));
  if (!isIdle) await client.waitForWrites(3);
  await Promise.all(heals.map((heal) => heal()));
  if (isLeaderKilled) await control('start', [leader]);
  await waitForLeader(servers.all);
  await proposer.close();
  await noteProposals(scene, leader, proposals);
}

/** Freezes the followers until the leader steps down. They may still log its proposals when they continue. */
async function freezeFollowers(scene: Scene): Promise<void> {
  const { servers, client } = scene;
  const leader = await waitForLeader(servers.all);
  const followers = servers.voters.filter((voter) => voter !== leader);
  const proposer = await client.openProposer(leader);
  await control('pause', followers);
  const proposals = await proposer.propose(3);
  await vi.waitUntil(async () => (await readStatus(leader)) === undefined, POLLING);
  await control('unpause', followers);
  await waitForLeader(servers.all);
  await proposer.close();
  await noteProposals(scene, leader, proposals);
}

/** Notes what has become of the proposals, which depends on timing. */
async function noteProposals(scene: Scene, leader: Server, proposals: readonly string[]): Promise<void> {
  const tree = await readTree(leader);
  const dropped = proposals.filter((name) => !tree.has(name));
  const search = `cat /data*/version-2/log.* | grep -aoE '${proposals.join('|')}' || true`;
  const logged = await docker('exec', leader.container, 'bash', '-c', search);
  const kept = dropped.filter((name) => logged.includes(name));
  if (kept.length > 0) scene.formerLeaders.unshift(leader);
  scene.note(`leader ${leader.id}; dropped proposals: ${summarize(dropped)}; still in its log: ${kept.length}`);
}

/** Kills a member that does not lead, and starts it again after `meanwhile`. */
async function restartLearner(scene: Scene, meanwhile: (learner: Server) => Promise<void>): Promise<void> {
  const { servers } = scene;
  const learner = pick(scene, servers.except(await waitForLeader(servers.all)));
  scene.note(`member ${learner.id}`);
  await control('kill', [learner]);
  await meanwhile(learner);
  await control('start', [learner]);
}

/** Runs ZooKeeper's own purge on about half of the servers. */
async function purge(scene: Scene): Promise<void> {
  const purged = scene.shuffle(scene.servers.all).slice(0, scene.servers.quorum);
  scene.note(`members ${idsOf(purged)}`);
  const java = 'java -XX:TieredStopAtLevel=1 -cp "lib/*" org.apache.zookeeper.server.PurgeTxnLog';
  for (const { container } of purged)
    await docker('exec', '--user', '1000', container, 'bash', '-c', `${java} $ZOO_DATA_LOG_DIR /data -n 3`);
}

type Event = (scene: Scene) => Promise<void>;

/** The failovers that usually leave dropped proposals in a log. Each past has at least one of them. */
export const FAILOVERS = {
  'a leader is cut off, and rejoins in the same process': (scene) => failOver(scene, {}),
  'a leader is cut off and killed': (scene) => failOver(scene, { isLeaderKilled: true }),
} satisfies Record<string, Event>;

export const EVENTS = {
  ...FAILOVERS,
  'an idle leader is cut off, and syncs by TRUNC': (scene) => failOver(scene, { isIdle: true }),
  'the followers are frozen': freezeFollowers,
  'a member restarts, and syncs by DIFF': (scene) => restartLearner(scene, () => scene.client.waitForWrites(3)),
  'a member lags, and syncs by SNAP': (scene) =>
    restartLearner(scene, (learner) => writeFiller(scene.servers.except(learner), LONG_LAG)),
  'a member is emptied': (scene) => restartLearner(scene, ({ container }) => changeFiles(DAMAGE.emptied, container)),
  'all servers take a snapshot': ({ servers }) => writeFiller(servers.all, SNAP_COUNT),
  'old files are purged': async (scene) => {
    await writeFiller(scene.servers.all, 2 * SNAP_COUNT);
    await purge(scene);
  },
} satisfies Record<string, Event>;

/**
 * Identifies a leader's learners, which are its followers and observers. zkd reads the log and the sockets of the
 * leader, because `mntr` reports only counts and members have no AdminServer. Read errors are ignored, and only make
 * the warning about non-members less detailed.
 */
import type { ContainerSummary, Engine } from '../../../engine/index.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import type { ServerAccess } from '../../access/index.js';
import { readUnlistedLearners } from '../../server-log/index.js';
import { loadServerAccess } from './load-server-access.js';

/** The known facts about a server that follows the leader. */
export interface Learner {
  readonly id?: number;
  readonly address?: string;
  /** The name of the container that has this address. */
  readonly container?: string;
}

export interface LearnerSearch {
  /** The result of {@link listNeighbours} for the leader, if it runs in a container. */
  readonly neighbours?: ReadonlyMap<string, string>;
  /** How many unlisted learners the leader counts. */
  readonly count: number;
  readonly memberIds: readonly number[];
  /**
   * The names of the members' containers, if all are on this engine. Only with these names can zkd tell the members'
   * connections to the leader from those of other servers.
   */
  readonly memberContainers?: readonly string[];
  /** The leader's port for followers, if it is known. */
  readonly quorumPort?: number;
}

const MAX_LOG_LINES = 20_000;
const LESS_DETAIL = 'Servers that are not members are still reported, with less detail';

/**
 * Returns the learners that are not members. Reads the leader's log first, and also the leader's sockets if the log
 * identifies too few learners.
 */
export async function identifyLearners(leader: ServerAccess, search: LearnerSearch): Promise<Learner[]> {
  const { count, memberIds, memberContainers, neighbours, quorumPort } = search;
  const { ifAvailable } = await loadServerAccess();
  const log = ifAvailable(await leader.readLog({ tail: MAX_LOG_LINES }));
  const logged = readUnlistedLearners(log?.lines ?? []);
  const withContainer = (learner: Learner): Learner => ({
    ...learner,
    container: neighbours?.get(learner.address ?? ''),
  });
  const fromLog = logged.filter(({ id }) => memberIds.every((member) => member !== id)).map(withContainer);
  const located = fromLog.filter(({ address }) => address !== undefined);
  if (located.length >= count || !memberContainers || quorumPort === undefined) return fromLog;
  const addresses = await readPeerAddresses(leader, quorumPort);
  return addresses
    .map((address) => located.find((learner) => learner.address === address) ?? withContainer({ address }))
    .filter(({ container }) => container === undefined || !memberContainers.includes(container));
}

/** Returns the names of the containers on the same networks, by their addresses. */
export async function listNeighbours(engine: Engine, container: string): Promise<Map<string, string>> {
  const containers = await engine.listContainers({}).catch(ignoreError(LESS_DETAIL, { fallback: [] }));
  const self = containers.find(({ id, name }) => id === container || name === container);
  const addressesOf = ({ networks }: ContainerSummary): string[] =>
    networks
      .filter((network) => network.address !== '' && self?.networks.some(({ name }) => name === network.name))
      .map(({ address }) => address);
  return new Map(containers.flatMap((other) => addressesOf(other).map((address) => [address, other.name] as const)));
}

/** Matches the local port and remote address of an established connection. Java maps its IPv4 sockets to IPv6. */
const CONNECTION = /^\s*\d+: \w+:(\w{4}) (?:0{16}FFFF0000)?(\w{8}):\w{4} 01 /gm;

/** Returns the IPv4 addresses that are connected to the leader's port for followers. */
async function readPeerAddresses(leader: ServerAccess, quorumPort: number): Promise<string[]> {
  const { ifAvailable, runScript } = await loadServerAccess();
  const sockets = ifAvailable(await runScript(leader, 'cat /proc/net/tcp /proc/net/tcp6')) ?? '';
  const addresses = [...sockets.matchAll(CONNECTION)]
    .filter(([, localPort = '']) => Number.parseInt(localPort, 16) === quorumPort)
    // The kernel prints an address in the byte order of the CPU.
    .map(([, , hex = '']) => Buffer.from(hex, 'hex').reverse().join('.'));
  return [...new Set(addresses)].sort();
}

/** Finds out, through the client port, which external servers serve and how far their ensemble has got. */
import type { Connection, DistinctServer } from '../../../servers/connection/index.js';
import { hasReason, messageOf, ZkdError } from '../../../errors.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import { cmd } from '../../../runtime/text/suggestion.js';
import {
  formatServer,
  parseServerConfiguration,
  parseServerStatus,
  SERVING_MODES,
  type ServerList,
} from '../../../zookeeper/index.js';

export interface ServingServer {
  readonly server: DistinctServer;
  readonly zxid: bigint;
  /** Whether the server is the leader, or a standalone server. */
  readonly isLeading: boolean;
}

export interface UnreadServer {
  readonly name: string;
  readonly reason: string;
  /** What the user can do to let zkd read the server. */
  readonly fix?: string;
  /** Whether the platform has rejected the access for a missing permission. */
  readonly isDenied?: boolean;
}

export interface Survey {
  readonly serving: readonly ServingServer[];
  readonly down: readonly UnreadServer[];
  /** The hosts of all members, if the connection string does not list each of them. */
  readonly memberHosts: readonly string[] | undefined;
  /** The highest zxid that a server has applied, and which is therefore committed. */
  readonly zxid: bigint;
  /** Whether that zxid is known to include every write that was acknowledged before the survey. */
  readonly isCurrent: boolean;
  /** The write of the survey, which only the logs of this ensemble can have. */
  readonly marker: Marker | undefined;
}

export interface Marker {
  readonly session: bigint;
  /** A zxid before the write. */
  readonly since: bigint;
}

const TIMEOUT_MS = 5000;
/** How often a balancer is queried in order to reach the leader. */
const BALANCER_ATTEMPTS = 20;

/** Needs only `srvr`. Rejects if no server serves, or if the servers are not one ensemble. */
export async function surveyServers(connection: Connection, signal: AbortSignal): Promise<Survey> {
  const servers = await connection.findServers(signal);
  const witness = servers.find(({ states }) => states.some((state) => SERVING_MODES.includes(state)));
  // Opening a session is a write, so the server has afterwards applied all earlier writes.
  const { members, marker } = (witness && (await queryWitness(witness, connection, signal))) ?? {};
  const results = await Promise.all(servers.map((server) => queryServer(server, connection, signal)));
  const serving = results.filter((result) => 'zxid' in result);
  const down = results.filter((result) => 'reason' in result);
  if (serving.length === 0) throw noQuorumError(down);
  checkOneEnsemble(serving);
  const hasWitness = members !== undefined && serving.some(({ server }) => server === witness && !server.isBalanced);
  const isPartial = members !== undefined && members.size > servers.length;
  const unusedNames = servers.filter(({ mayBeUnused }) => mayBeUnused).map(({ name }) => name);
  const areAllServing = members !== undefined && serving.length >= members.size;
  return {
    serving,
    down: areAllServing ? down.filter(({ name }) => !unusedNames.includes(name)) : down,
    memberHosts: isPartial ? Array.from(members, ([id, { host }]) => host ?? `member ${id}`) : undefined,
    zxid: serving.reduce((highest, { zxid }) => (zxid > highest ? zxid : highest), 0n),
    marker,
    isCurrent: hasWitness || serving.some(({ isLeading }) => isLeading),
  };
}

async function queryWitness(
  witness: DistinctServer,
  connection: Connection,
  signal: AbortSignal,
): Promise<{ readonly members: ServerList; readonly marker: Marker } | undefined> {
  const before = await readProgress(witness, connection, signal);
  return connection.withProbeSession(witness.address, { timeoutMs: TIMEOUT_MS, signal }, async (session) => {
    // The start of a local session is not logged, but this empty transaction is.
    const [{ data }] = await Promise.all([
      session.get('/zookeeper/config'),
      session.transact([{ kind: 'check', path: '/' }]).catch(ignoreError('A rejected transaction is logged, too')),
    ]);
    const marker = { session: BigInt(session.id), since: 'zxid' in before ? before.zxid : 0n };
    return { members: parseServerConfiguration(data.toString()).servers, marker };
  });
}

async function queryServer(
  server: DistinctServer,
  connection: Connection,
  signal: AbortSignal,
): Promise<ServingServer | UnreadServer> {
  let result = await readProgress(server, connection, signal);
  for (let attempt = 1; server.isBalanced && attempt < BALANCER_ATTEMPTS; attempt += 1) {
    if ('zxid' in result && result.isLeading) break;
    const next = await readProgress(server, connection, signal);
    if ('zxid' in next) result = next;
  }
  return result;
}

async function readProgress(
  server: DistinctServer,
  connection: Connection,
  signal: AbortSignal,
): Promise<ServingServer | UnreadServer> {
  const { name, address } = server;
  try {
    const { mode, zxid } = parseServerStatus(
      await connection.probe(address, 'srvr', { timeoutMs: TIMEOUT_MS, signal }),
    );
    if (mode === null || zxid === null) return { name, reason: 'it is not part of a quorum' };
    return { server, zxid, isLeading: mode === 'leader' || mode === 'standalone' };
  } catch (error) {
    signal.throwIfAborted();
    // A broken tunnel says nothing about the servers.
    if (!(error instanceof ZkdError) || hasReason(error, 'tunnel-failed')) throw error;
    return { name, reason: messageOf(error).replace(`${formatServer(address)} `, 'it ') };
  }
}

/** Rejects servers of different ensembles, whose logs would be mixed into a history that never happened. */
function checkOneEnsemble(serving: readonly ServingServer[]): void {
  const leaders = serving.filter(({ server, isLeading }) => isLeading && !server.isBalanced);
  const hasStandalone = serving.some(({ server }) => server.states.includes('standalone'));
  if (leaders.length <= 1 && (!hasStandalone || serving.length === 1)) return;
  const names = serving.map(({ server }) => server.name).join(', ');
  throw new ZkdError('usage', `The servers ${names} are not one ensemble, so their logs cannot be combined`, {
    suggestions: [cmd`zkd doctor`],
  });
}

export const listUnread = (servers: readonly UnreadServer[]): string[] =>
  servers.map(({ name, reason }) => `  ${name}: ${reason}`);

function noQuorumError(down: readonly UnreadServer[]): ZkdError {
  const summary = 'zkd cannot reach a server that is part of a quorum, so none is known to have all data';
  return new ZkdError('zookeeper-unavailable', [summary, ...listUnread(down)].join('\n'), {
    suggestions: [cmd`zkd doctor`, 'To read files without a running server, use --backup FILE or --from-dir DIR'],
  });
}

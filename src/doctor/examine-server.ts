/** Reads what one server, its AdminServer and its container give away. */
import { hasTimedOut, type Member, type MemberView } from '../cluster/index.js';
import { type ServerInspector, type Connection, type InspectorOptions } from '../connection/index.js';
import type { ContainerDetails } from '../engine/index.js';
import { hasCode, hasReason } from '../errors.js';
import { KEEPER_VERSION, parsePairs, type Address, type ServerProbe } from '../zookeeper/index.js';
import { examineActivity } from './examine-activity.js';
import { examineLog } from './examine-log.js';
import type { OwnSessions } from './probe-sessions.js';
import { MONITORING_WORDS, type Activity, type Disk, type ServerFacts } from './server-facts.js';
import { isLoopback } from '../runtime/loopback.js';

export interface Examination extends Pick<InspectorOptions, 'queryEngine'> {
  readonly connection: Connection;
  readonly inspector: ServerInspector;
  readonly ownSessions: OwnSessions;
  readonly probe: ServerProbe;
  readonly signal: AbortSignal;
}

const PATIENCE_MS = 3000;

export const askWord = (
  address: Address,
  word: string,
  { inspector, signal }: Examination,
): Promise<string | undefined> =>
  inspector.probe(address, word, { timeoutMs: PATIENCE_MS, signal }).catch(() => undefined);

export async function examineServer(
  address: Address,
  member: Member,
  view: MemberView,
  how: Examination,
): Promise<ServerFacts> {
  const { inspector } = how;
  const { status, probeFailure, servers } = view.health;
  const hasCommitted = view.roundTrip?.outcome === 'done';
  const found = await inspector.container(address, member.containerId);
  // Another server may have the port of a container that has ended.
  const container = found?.state !== 'running' && status ? undefined : found;
  const isExposed = exposureOf(address, container);
  const [{ settings, ...answers }, inside, log] = await Promise.all([
    queryServer(address, view, isExposed, how),
    inspector.inside(address),
    container && examineLog(container, how, view.health),
  ]);
  const rejectsConnections = probeFailure === 'closed' && showsRejections(answers);
  return {
    name: member.address,
    status: status ?? undefined,
    cause: member.error ?? undefined,
    isVoter: member.role === 'participant',
    isLooking: probeFailure === 'not-serving',
    hasCommitted,
    hasTimedOut: hasTimedOut(view),
    isAtLimit: !hasCommitted && (view.evidence?.isAtConnectionLimit === true || rejectsConnections),
    sameData: member.sameData,
    members: servers ? [...servers.keys()].sort((a, b) => a - b).join(', ') : undefined,
    ...answers,
    settings: new Map([...(inside ?? []), ...settings]),
    container,
    disks: inside && disksIn(inside),
    log,
    listensOnLoopback: inside?.has(`loopback ${innerPortOf(address, container)}`) === true,
    isExposed,
  };
}

type Answers = Activity & Pick<ServerFacts, 'settings' | 'isKeeper' | 'rejectedWords' | 'admitsStrangers'>;

/** The queries run one after the other, because each counts against the server's limit of connections. */
async function queryServer(
  address: Address,
  { health: { status, probeFailure }, roundTrip }: MemberView,
  isExposed: boolean | undefined,
  how: Examination,
): Promise<Answers> {
  const { ownSessions, queryEngine, signal } = how;
  const canWrite = roundTrip?.outcome === 'done';
  const query = async (word: string): Promise<string | undefined> =>
    status || probeFailure === 'closed' ? askWord(address, word, how) : undefined;
  const srvr = await query('srvr');
  const conf = await query('conf');
  const envi = await query('envi');
  const rejectedWords = status ? await findRejectedWords(address, how) : [];
  const timeOwnSession = async () => (canWrite ? ownSessions.time(address, conf === undefined) : undefined);
  const activity = await examineActivity({ query, timeOwnSession, queryEngine, signal });
  const mayAdmitStrangers = canWrite && isExposed !== false;
  return {
    ...activity,
    settings: parsePairs(`${conf ?? ''}\n${envi ?? ''}`),
    isKeeper: KEEPER_VERSION.test(srvr ?? ''),
    rejectedWords,
    admitsStrangers: mayAdmitStrangers ? await ownSessions.inTurn(() => tryAsStranger(address, how)) : undefined,
  };
}

/** Queries the client port only, because an AdminServer would answer in its place. */
async function findRejectedWords(address: Address, { connection, signal }: Examination): Promise<string[]> {
  const rejected: string[] = [];
  for (const word of MONITORING_WORDS) {
    try {
      await connection.probe(address, word, { timeoutMs: PATIENCE_MS, signal });
    } catch (error) {
      if (hasReason(error, 'not-whitelisted')) rejected.push(word);
    }
  }
  return rejected;
}

/**
 * Whether the AdminServer has counted the connections that the client port has just closed. A proxy without a server
 * behind it closes them too. ZooKeeper 3.5 has no such counter.
 */
function showsRejections({ metrics, interval }: Activity): boolean {
  if (!metrics) return false;
  return metrics.value('connection_rejected') === undefined || Boolean(interval?.increase('connection_rejected'));
}

/** Undefined unless `df` has answered for each folder. */
function disksIn(inside: ReadonlyMap<string, string>): Disk[] | undefined {
  const disks = [...inside]
    .filter(([key]) => key.startsWith('disk '))
    .map(([key, line]) => {
      const [device = '', , used, free, , mountPoint = ''] = line.split(/\s+/);
      return {
        folder: key.slice('disk '.length),
        device,
        mountPoint,
        usedBytes: 1024 * Number(used),
        freeBytes: 1024 * Number(free),
      };
    });
  return disks.length > 0 && disks.every(({ freeBytes }) => freeBytes >= 0) ? disks : undefined;
}

const innerPortOf = ({ port }: Address, container: ContainerDetails | undefined): number =>
  container?.ports.find(({ hostPort }) => hostPort === port)?.containerPort ?? port;

function exposureOf(address: Address, container: ContainerDetails | undefined): boolean | undefined {
  if (container?.state !== 'running') return isLoopback(address.host) ? undefined : true;
  const inner = innerPortOf(address, container);
  return container.ports.some(({ containerPort, hostAddress }) => containerPort === inner && !isLoopback(hostAddress));
}

/** Reads the root's ACL instead of writing. */
async function tryAsStranger(
  address: Address,
  { connection, probe, signal }: Examination,
): Promise<boolean | undefined> {
  const how = { timeoutMs: PATIENCE_MS, signal };
  if (address.tls?.cert) {
    const { ca, serverName } = address.tls;
    const withoutTls = await probe.roundTrip({ ...address, tls: undefined }, how);
    const withoutCertificate = await probe.roundTrip({ ...address, tls: { ca, serverName } }, how);
    const tries = [withoutTls, withoutCertificate];
    if (tries.every(({ outcome }) => outcome === 'closed')) return false;
    if (tries.every(({ outcome }) => outcome !== 'done')) return undefined;
  }
  return connection.visit(address, { ...how, auth: [] }, (session) =>
    session.getAcl('/').then(
      ({ acl }) =>
        acl.some(
          ({ scheme, permissions }) =>
            scheme === 'world' && (permissions.includes('create') || permissions.includes('admin')),
        ),
      (error: unknown) => (hasCode(error, 'denied') ? false : undefined),
    ),
  );
}

/** Collects the facts about one server from its client port, its AdminServer and its container. */
import { hasTimedOut, type Member, type MemberView } from '../cluster/index.js';
import { type ServerInspector, type Connection, type InspectorOptions } from '../connection/index.js';
import type { ContainerDetails } from '../engine/index.js';
import { hasCode } from '../errors.js';
import {
  KEEPER_VERSION,
  parsePairs,
  type Address,
  type ServerProbe,
  type ZooKeeperSession,
} from '../zookeeper/index.js';
import { examineActivity } from './examine-activity.js';
import { examineLog } from './examine-log.js';
import type { ProbeSessions } from './probe-sessions.js';
import { MONITORING_WORDS, type Activity, type Disk, type ServerFacts } from './server-facts.js';
import { isLoopback } from '../runtime/loopback.js';
import { ignoreError, logIgnoredError } from '../runtime/ignore-error.js';

export interface ExaminationContext extends Pick<InspectorOptions, 'queryEngine'> {
  readonly connection: Connection;
  readonly inspector: ServerInspector;
  readonly probeSessions: ProbeSessions;
  readonly probe: ServerProbe;
  readonly signal: AbortSignal;
}

const PROBE_TIMEOUT_MS = 3000;

/** Sends a four-letter word. Returns undefined if there is no response. */
export const tryProbe = (
  address: Address,
  word: string,
  { inspector, signal }: ExaminationContext,
): Promise<string | undefined> =>
  inspector
    .probe(address, word, { timeoutMs: PROBE_TIMEOUT_MS, signal })
    .catch(ignoreError('The checks that need this response are reported as unknown'));

export async function examineServer(
  address: Address,
  member: Member,
  view: MemberView,
  context: ExaminationContext,
): Promise<ServerFacts> {
  const { inspector } = context;
  const { status, probeFailure, servers } = view.health;
  const hasCommitted = view.roundTrip?.outcome === 'done';
  const containerAtAddress = await inspector.container(address, member.containerId);
  // Another server may have taken the port of a stopped container.
  const container = containerAtAddress?.state !== 'running' && status ? undefined : containerAtAddress;
  const isExposed = isPortExposed(address, container);
  const [{ settings, ...responses }, containerFacts, log] = await Promise.all([
    queryServer(address, view, isExposed, context),
    inspector.readContainerFacts(address),
    container && examineLog(container, context, view.health),
  ]);
  const rejectsConnections = probeFailure === 'closed' && showsRejections(responses);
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
    ...responses,
    settings: new Map([...(containerFacts ?? []), ...settings]),
    container,
    isBehindTunnel: address.tunnel !== undefined,
    disks: containerFacts && parseDisks(containerFacts),
    log,
    listensOnLoopback: containerFacts?.has(`loopback ${containerPortOf(address, container)}`) === true,
    isExposed,
  };
}

type ServerResponses = Activity &
  Pick<ServerFacts, 'settings' | 'isKeeper' | 'rejectedWords' | 'allowsAnonymousWrites'>;

/** Queries a server sequentially, because each query counts against its connection limit. */
async function queryServer(
  address: Address,
  { health: { status, probeFailure }, roundTrip }: MemberView,
  isExposed: boolean | undefined,
  context: ExaminationContext,
): Promise<ServerResponses> {
  const { inspector, probeSessions, queryEngine, signal } = context;
  const canWrite = roundTrip?.outcome === 'done';
  // No word is sent only to learn what the response to an earlier one already shows.
  const responses = new Map<string, string | undefined>();
  const query = async (word: string): Promise<string | undefined> => {
    const response = status || probeFailure === 'closed' ? await tryProbe(address, word, context) : undefined;
    responses.set(word, response ?? responses.get(word));
    return response;
  };
  const conf = await query('conf');
  const envi = await query('envi');
  const timeOwnSession = async () => (canWrite ? probeSessions.time(address, conf === undefined) : undefined);
  const activity = await examineActivity({ query, timeOwnSession, queryEngine, signal });
  for (const word of MONITORING_WORDS) if (status && !responses.has(word)) await query(word);
  const mayAllowAnonymousWrites = canWrite && isExposed !== false;
  return {
    ...activity,
    settings: parsePairs(`${conf ?? ''}\n${envi ?? ''}`),
    isKeeper: KEEPER_VERSION.test(responses.get('srvr') ?? ''),
    rejectedWords: MONITORING_WORDS.filter((word) => inspector.hasRejected(address, word)),
    allowsAnonymousWrites: mayAllowAnonymousWrites
      ? await probeSessions.runExclusively(() => checkAnonymousWrites(address, context))
      : undefined,
  };
}

/**
 * Returns whether the server's metrics, read from the AdminServer, confirm that the server itself rejected zkd's
 * connections. A closed connection alone does not show this, because a proxy without a server behind it also closes
 * connections. ZooKeeper 3.5 does not count rejected connections, so for that version any metrics are enough.
 */
function showsRejections({ metrics, interval }: Activity): boolean {
  if (!metrics) return false;
  return metrics.value('connection_rejected') === undefined || Boolean(interval?.increase('connection_rejected'));
}

/** Returns the disks of the data folders, or undefined unless `df` has reported each of them. */
function parseDisks(containerFacts: ReadonlyMap<string, string>): Disk[] | undefined {
  const disks = [...containerFacts]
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

const containerPortOf = ({ port }: Address, container: ContainerDetails | undefined): number =>
  container?.ports.find(({ hostPort }) => hostPort === port)?.containerPort ?? port;

function isPortExposed(address: Address, container: ContainerDetails | undefined): boolean | undefined {
  if (container?.state !== 'running') return isLoopback(address.host) ? undefined : true;
  const clientPort = containerPortOf(address, container);
  return container.ports.some(
    ({ containerPort, hostAddress }) => containerPort === clientPort && !isLoopback(hostAddress),
  );
}

/** Returns whether a client without credentials could write. It reads the root's ACL instead of writing. */
async function checkAnonymousWrites(
  address: Address,
  { connection, probe, signal }: ExaminationContext,
): Promise<boolean | undefined> {
  const options = { timeoutMs: PROBE_TIMEOUT_MS, signal };
  if (address.tls?.cert) {
    const { ca, serverName } = address.tls;
    const withoutTls = await probe.roundTrip({ ...address, tls: undefined }, options);
    const withoutCertificate = await probe.roundTrip({ ...address, tls: { ca, serverName } }, options);
    const attempts = [withoutTls, withoutCertificate];
    if (attempts.every(({ outcome }) => outcome === 'closed')) return false;
    if (attempts.every(({ outcome }) => outcome !== 'done')) return undefined;
  }
  return connection.withProbeSession(address, { ...options, auth: [] }, isRootWritableByAnyone);
}

async function isRootWritableByAnyone(session: ZooKeeperSession): Promise<boolean | undefined> {
  try {
    const { acl } = await session.getAcl('/');
    const granted = acl.filter(({ scheme }) => scheme === 'world').flatMap(({ permissions }) => permissions);
    return granted.includes('create') || granted.includes('admin');
  } catch (error) {
    if (hasCode(error, 'denied')) return false;
    logIgnoredError('The check of open access is reported as unknown', error);
    return undefined;
  }
}

/** Opens the files of servers that zkd does not manage. */
import {
  loadServerInspector,
  PASS_EACH_SERVER,
  type Connection,
  type InspectorOptions,
  type ServerInspector as Inspector,
} from '../../../servers/connection/index.js';
import { hasCode, messageOf, ZkdError } from '../../../errors.js';
import { cmd } from '../../../runtime/text/suggestion.js';
import { Unavailable } from '../../../servers/access/index.js';
import {
  isLeading,
  isServing,
  surveyServers,
  type NamedServer,
  type ProbedServer,
} from '../../../servers/copies/index.js';
import { formatServer, type Address } from '../../../zookeeper/index.js';
import { logsSince, maxZxid } from '../../../zookeeper/files/index.js';
import { combineMembers, sortByOldestLog, type ReadableMember } from './combine-members.js';
import type { DataSource } from './data-source.js';
import { withOmittedSnapshot } from './empty-start.js';
import type { SourceContext } from './engine-locations.js';
import { findLastRecord } from './log-ends.js';
import { openServerFiles } from './member-files.js';
import { TransferCache } from './transfer-cache.js';
import { queryWitness, type Marker, type Witness } from './witness.js';

export interface ExternalServers {
  readonly connection: Connection;
  readonly inspectorOptions: InspectorOptions;
}

interface UnreadServer {
  readonly name: string;
  readonly reason: string;
  /** What the user can do to let zkd read the server. */
  readonly fix?: string;
  /** Whether the platform has rejected the access for a missing permission. */
  readonly isDenied?: boolean;
}

interface Survey {
  readonly down: readonly UnreadServer[];
  /** The hosts of all members, if the connection string does not list each of them. */
  readonly memberHosts: readonly string[] | undefined;
  /** The highest zxid that a server has applied, and which is therefore committed. */
  readonly zxid: bigint;
  /** Whether that zxid is known to include every write that was acknowledged before the survey. */
  readonly isCurrent: boolean;
}

const USE_OTHER_FILES = 'To read a copy of the files, use --backup FILE, --from-dir DIR or --from-container NAME';

/**
 * Returns the combined files of all servers that serve and can be read, and warns about the others. The source ends at
 * the ensemble's latest zxid, so reading it reveals any change that these servers are missing.
 */
export async function openExternalServers(
  { connection, inspectorOptions }: ExternalServers,
  context: SourceContext,
): Promise<DataSource> {
  const { observer, signal } = context;
  const timeMs = Date.now();
  const servers = await connection.findServers(signal);
  const witness = await queryWitness(servers, connection, signal);
  const cache = new TransferCache(context.defer);
  const open = async ({ name, status, findAccess }: ProbedServer): Promise<ReadableMember | UnreadServer> => {
    const access = await findAccess();
    const listed = await openServerFiles(access, context);
    const files = listed instanceof Unavailable ? listed : cache.wrap(listed);
    // A pod or a container is the server by construction, but the user's command may lead anywhere.
    const source = access.kind === 'host' ? await verifyOrigin(files, witness?.marker) : files;
    if (!(source instanceof Unavailable))
      return { source: await withOmittedSnapshot(source, status?.version), zxid: status?.zxid ?? 0n };
    return { name, reason: source.reason, fix: source.fix, isDenied: hasCode(source.cause, 'denied') };
  };
  const surveyed = await surveyServers({ connection, inspectorOptions, signal, servers }, async (server) => ({
    ...server,
    files: isServing(server) ? await open(server) : undefined,
  }));
  const survey = summarize(surveyed, witness);
  const results = surveyed.flatMap(({ files }) => files ?? []);
  signal.throwIfAborted();
  const members = results.filter((result) => 'source' in result);
  const unread = [...results.filter((result) => 'reason' in result), ...survey.down];
  if (members.length === 0) throw unreadableError(unread, survey);
  for (const warning of listWarnings(unread, survey)) observer.warn(warning);
  const sources = sortByOldestLog(members).map(({ source }) => source);
  return combineMembers(
    sources,
    { timeMs, zxid: survey.zxid },
    { unread: describeUnread(unread, survey), warn: (text) => observer.warn(text) },
  );
}

/** Rejects if no server serves. */
function summarize(servers: readonly ProbedServer[], witness: Witness | undefined): Survey {
  const serving = servers.filter(isServing);
  const members = witness?.members;
  const areAllServing = members !== undefined && serving.length > 0 && serving.length >= members.size;
  const down = servers
    .filter((server) => !isServing(server) && !(areAllServing && server.mayBeUnused))
    .map(({ name, failure = 'it is not part of a quorum' }) => ({ name, reason: failure }));
  if (serving.length === 0) throw noQuorumError(down);
  const hasWitness = serving.some(({ name, isBalanced }) => name === witness?.server.name && !isBalanced);
  const isPartial = members !== undefined && members.size > servers.length;
  return {
    down,
    memberHosts: isPartial ? Array.from(members, ([id, { host }]) => host ?? `member ${id}`) : undefined,
    zxid: maxZxid(serving.map(({ status }) => status?.zxid ?? 0n)),
    isCurrent: hasWitness || serving.some(isLeading),
  };
}

export async function listExternalServers({ connection, inspectorOptions }: ExternalServers): Promise<NamedServer[]> {
  const { ServerInspector } = await loadServerInspector();
  return accessEach(await connection.resolveAddresses(), new ServerInspector(connection, inspectorOptions));
}

export const accessEach = (addresses: readonly Address[], inspector: Inspector): Promise<NamedServer[]> =>
  Promise.all(
    addresses.map(async (address) => ({ name: formatServer(address), access: await inspector.accessTo(address) })),
  );

/** Returns the files if their logs have the marker. Otherwise a restore could import another ZooKeeper's data. */
async function verifyOrigin(
  files: DataSource | Unavailable,
  marker: Marker | undefined,
): Promise<DataSource | Unavailable> {
  if (files instanceof Unavailable || !marker) return files;
  try {
    for (const name of logsSince([...files.files.datalog.keys()], marker.since).reverse())
      if (await findLastRecord(files, name, ({ session }) => session === marker.session)) return files;
  } catch (error) {
    if (!hasCode(error, 'failure')) throw error;
    return new Unavailable(messageOf(error), { cause: error });
  }
  return new Unavailable(
    "its logs do not contain zkd's test write, so it lags or they are those of another ZooKeeper",
    {
      fix: 'Check that --exec-via leads to the host of this server',
    },
  );
}

const describeOmission = (hosts: readonly string[]): string =>
  `The ensemble has ${hosts.length} members (${hosts.join(', ')}), and the connection string does not list each of them`;

function listWarnings(unread: readonly UnreadServer[], { memberHosts, isCurrent }: Survey): string[] {
  const warnings = unread.map(({ name, reason, fix }) =>
    [`The files of ${name} are not read: ${reason}`, ...(fix === undefined ? [] : [fix])].join('. '),
  );
  if (memberHosts) warnings.push(`${describeOmission(memberHosts)}. The others may have older logs`);
  if (!isCurrent)
    warnings.push('zkd cannot check that the logs have the latest changes, because the leader did not respond');
  return warnings;
}

function describeUnread(unread: readonly UnreadServer[], { memberHosts }: Survey): string | undefined {
  const names = unread.map(({ name }) => name);
  if (memberHosts) names.push('the members that the connection string omits');
  return names.length === 0 ? undefined : `zkd did not read ${names.join(', ')}`;
}

const listUnread = (servers: readonly UnreadServer[]): string[] =>
  servers.map(({ name, reason }) => `  ${name}: ${reason}`);

function noQuorumError(down: readonly UnreadServer[]): ZkdError {
  const summary = 'zkd cannot reach a server that is part of a quorum, so none is known to have all data';
  return new ZkdError('zookeeper-unavailable', [summary, ...listUnread(down)].join('\n'), {
    suggestions: [cmd`zkd doctor`, 'To read files without a running server, use --backup FILE or --from-dir DIR'],
  });
}

function unreadableError(unread: readonly UnreadServer[], { memberHosts }: Survey): ZkdError {
  const summary = "This command requires a server's data files, but zkd cannot read those of any server";
  const fixes = new Set(unread.flatMap(({ fix }) => fix ?? []));
  if (memberHosts) fixes.add(`${describeOmission(memberHosts)}. ${PASS_EACH_SERVER}`);
  const code = unread.some(({ isDenied }) => isDenied) ? 'denied' : 'usage';
  return new ZkdError(code, [summary, ...listUnread(unread)].join('\n'), {
    suggestions: [...fixes, USE_OTHER_FILES],
  });
}

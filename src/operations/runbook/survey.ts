/** Reads the state, the configuration and the files of each server. */
import { hasReason } from '../../errors.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { ifAvailable, type ServerAccess, type ServerRuntime, type Unavailable } from '../../servers/access/index.js';
import { loadServerInspector } from '../../servers/connection/index.js';
import { compareServers, type ServerCopy } from '../../servers/copies/index.js';
import type { Copy, Stock } from '../../zookeeper/files/index.js';
import { parseServerStatus, type Address, type ServerList, type ServerStatus } from '../../zookeeper/index.js';
import type { SourceContext } from '../data/index.js';
import { addHelperCopies } from './helper-copies.js';
import { readMemoryClues, type MemoryClues } from './memory-clues.js';
import { noRunbookError } from './no-runbook.js';
import type { RunbookRequest } from './request.js';

export interface SurveyedServer extends MemoryClues {
  readonly name: string;
  readonly address: Address;
  readonly access: ServerAccess;
  /** The response to `srvr`, from before the files were read. Without a quorum, all of its values are null. */
  readonly status: ServerStatus | undefined;
  /** What runs the server. It is read only for a server that does not respond. */
  readonly runtime?: ServerRuntime;
  readonly copy: Copy<ServerCopy> | undefined;
  /** Why there is no copy. */
  readonly unread: Unavailable | undefined;
  /** The members in the server's configuration, if that was read. */
  readonly members: ServerList | undefined;
}

export interface Survey {
  readonly servers: readonly SurveyedServer[];
  readonly stock: Stock<ServerCopy>;
}

const PROBE_TIMEOUT_MS = 5000;
const NO_QUORUM = parseServerStatus('');

export async function surveyServers({ connection, route }: RunbookRequest, context: SourceContext): Promise<Survey> {
  const { signal, observer } = context;
  const distinct = await connection.findServers(signal);
  const balancer = distinct.find(({ isBalanced }) => isBalanced);
  if (balancer) throw noRunbookError(`${balancer.name} is a load balancer`, ['Pass the address of each server']);
  const { ServerInspector } = await loadServerInspector();
  const inspector = new ServerInspector(connection, {
    adminUrls: [],
    warn: (text) => observer.warn(text),
    queryEngine: async (query) =>
      connection.tunnel
        ? undefined
        : context.openEngine().then(query).catch(ignoreError('The servers may be on hosts')),
  });
  const readStatus = (address: Address): Promise<ServerStatus | undefined> =>
    connection
      .probe(address, 'srvr', { timeoutMs: PROBE_TIMEOUT_MS, signal })
      .then(parseServerStatus, (error: unknown) => {
        if (hasReason(error, 'not-serving')) return NO_QUORUM;
        throw error;
      })
      .catch(ignoreError('A server that does not respond may still have files'));
  const reached = await Promise.all(
    distinct
      .filter(({ mayBeUnused }) => !mayBeUnused)
      .map(async ({ name, address }) => ({
        name,
        address,
        access: await inspector.accessTo(address),
        status: await readStatus(address),
      })),
  );
  const comparison = await compareServers(reached, context);
  const stopped = reached.filter(({ status }) => !status);
  const { stock, unread } =
    route.kind === 'kubernetes' ? await addHelperCopies(comparison, stopped, route.kubectl, context) : comparison;
  const servers = reached.map(async (server) => {
    const copy = stock.copies.find(({ name }) => name === server.name);
    const runsWithoutZxid = server.status ? server.status.zxid === null : copy?.process !== undefined;
    const clues = copy && runsWithoutZxid ? await readMemoryClues(server.access, copy, signal) : {};
    const runtime = server.status ? undefined : ifAvailable(await server.access.readRuntime());
    return { ...server, ...clues, runtime, copy, unread: unread.get(server.name), members: copy && listMembers(copy) };
  });
  return { servers: await Promise.all(servers), stock };
}

const listMembers = ({ members }: ServerCopy): ServerList | undefined => (members.size > 0 ? members : undefined);

/** Returns a server's `dataDir` and `dataLogDir`. One that cannot be read has those on which all others agree. */
export function foldersOf({ copy }: SurveyedServer, { stock }: Survey): readonly string[] {
  const known = (copy ? [copy] : stock.copies).map(({ dataFolders }) => dataFolders);
  const [data, datalog] = known[0] ?? [];
  const isCertain = data !== undefined && new Set(known.map(String)).size === 1;
  return isCertain ? [data, datalog ?? data] : [];
}

/** Returns a server's id from its `myid`, or else from the member that has its host or this other name. */
export function idOf({ copy, address }: SurveyedServer, alias: string, { servers }: Survey): number | undefined {
  if (copy?.myId !== undefined) return copy.myId;
  const names = [address.name ?? address.host, address.host, alias];
  const listed = servers.flatMap(({ members }) => [...(members ?? [])]);
  const matches = listed.filter(([, { host }]) => names.some((name) => `${host}.`.startsWith(`${name}.`)));
  const [id, other] = new Set(matches.map(([each]) => each));
  return other === undefined ? id : undefined;
}

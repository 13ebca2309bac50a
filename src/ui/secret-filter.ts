/**
 * The one filter for secrets. Their rule, in `znodes/tree/secrecy.ts`, applies to the entire tree, because a
 * configuration can be below any root.
 *
 * The filter is a part of each session that the web UI opens: secret data reads as empty, and ACLs have no password
 * hashes. So no feed, warning or error can contain a secret, unless its code calls `withoutFilter`.
 */
import { ZkdError } from '../errors.js';
import type { ConnectedSession, Connection } from '../servers/connection/index.js';
import { isSecret, isSecretUnder, readAclsToRoot } from '../znodes/index.js';
import type { AclEntry, NodeData, ZooKeeperSession } from '../zookeeper/index.js';
import type { UiContext } from './context.js';

type FilterOptions = Pick<UiContext, 'showsSecrets'>;

/** Stands for the hash in a digest entry, because the password could be guessed from it. */
export const HIDDEN_HASH = '…';

/** The members of a session whose results have neither data nor ACLs. A new member must be listed here, or filtered. */
type HarmlessMember =
  | 'id'
  | 'timeoutMs'
  | 'connectedAt'
  | 'state'
  | 'isReadOnly'
  | 'isKeeper'
  | 'chroot'
  | 'hasCredentials'
  | 'hasFailedToRelease'
  | 'isSuperUser'
  | 'authenticate'
  | 'listIdentities'
  | 'exists'
  | 'children'
  | 'create'
  | 'createWithStat'
  | 'set'
  | 'delete'
  | 'transact'
  | 'acceptsRequestSize'
  | 'setAcl'
  | 'sync'
  | 'watchChildren'
  | 'watchTree'
  | 'countBelow'
  | 'cancelWrites'
  | 'leaveServer'
  | 'close'
  | typeof Symbol.asyncDispose;

const originals = new WeakMap<ZooKeeperSession, ZooKeeperSession>();

/** Returns the session that reads secrets. Nothing that it reads may be sent to the browser without a check. */
export const withoutFilter = (session: ZooKeeperSession): ZooKeeperSession => originals.get(session) ?? session;

const isDigest = ({ scheme }: AclEntry): boolean => scheme === 'digest';

export function hideHashes(acl: readonly AclEntry[]): readonly AclEntry[] {
  if (!acl.some(isDigest)) return acl;
  return acl.map((entry) => (isDigest(entry) ? { ...entry, id: entry.id.replace(/:.*/s, `:${HIDDEN_HASH}`) } : entry));
}

/** Whether the web UI hides the data at a path. */
export const isHidden = async (session: ZooKeeperSession, path: string, options: FilterOptions): Promise<boolean> =>
  !options.showsSecrets && isSecret(session, path);

/** Whether the filter has removed the data from this result of `get`. */
export const isDataHidden = ({ data, stat }: NodeData): boolean => data.length < stat.dataLength;

export function hiddenDataError(path: string): ZkdError {
  const cause = 'this znode or one of its parents has a restricted ACL';
  return new ZkdError('refused', `The data of "${path}" is hidden, because ${cause}`, {
    suggestions: ['Use the command, or start "zkd ui" with --show-secrets'],
  });
}

/** Returns an object that behaves like `target`, except for the given members. */
export function override<Target extends object>(target: Target, members: Partial<Target>): Target {
  return new Proxy(target, {
    get(_, name) {
      if (Object.hasOwn(members, name)) return members[name as keyof Target];
      const value: unknown = Reflect.get(target, name);
      // Methods that use private fields must be called on the object itself.
      return typeof value === 'function' ? (value.bind(target) as unknown) : value;
    },
  });
}

/** Whether the ACLs from a path up to the root hide data that has just been read at or below that path. */
export async function hidesData(session: ZooKeeperSession, path: string): Promise<boolean> {
  const acls = await readAclsToRoot(session, path);
  // If the znode was deleted after it was read, its ACL is unknown.
  return isSecretUnder(acls.map((acl) => acl ?? undefined));
}

const withoutData = (node: NodeData): NodeData => ({ ...node, data: Buffer.alloc(0) });

/** Returns a session that hides secrets. */
export function filterSession(
  session: ZooKeeperSession,
  { showsSecrets }: FilterOptions,
  replaceSecret = withoutData,
): ZooKeeperSession {
  const filterData = async (path: string, node: NodeData): Promise<NodeData> => {
    if (showsSecrets || node.data.length === 0) return node;
    return (await hidesData(session, path)) ? replaceSecret(node) : node;
  };
  const members: Omit<ZooKeeperSession, HarmlessMember> = {
    get: async (path, options) => filterData(path, await session.get(path, options)),
    async watchNode(path, options) {
      const { node, watch } = await session.watchNode(path, options);
      return { node: node && (await filterData(path, node)), watch };
    },
    openWithoutChroot: async () => filterSession(await session.openWithoutChroot(), { showsSecrets }, replaceSecret),
    async getAcl(path) {
      const { acl, stat } = await session.getAcl(path);
      return { acl: hideHashes(acl), stat };
    },
  };
  const filtered = override(session, members);
  originals.set(filtered, session);
  return filtered;
}

/** Records whether any of its sessions has read a secret. A result that depends on one must then be redacted. */
export class SecretReads {
  hasOccurred = false;

  constructor(private readonly options: FilterOptions) {}

  /** Returns a session that reads secrets. */
  reveal(session: ZooKeeperSession): ZooKeeperSession {
    return filterSession(withoutFilter(session), this.options, (node) => {
      this.hasOccurred = true;
      return node;
    });
  }
}

/**
 * Calls `read` with a session that reads secrets, for results that would be wrong without them. If it has read one, its
 * result passes through `redact`.
 */
export async function readAndRedact<Result>(
  session: ZooKeeperSession,
  options: FilterOptions,
  read: (session: ZooKeeperSession) => Promise<Result>,
  redact: (result: Result) => Result,
): Promise<Result> {
  const secrets = new SecretReads(options);
  const result = await read(secrets.reveal(session));
  return secrets.hasOccurred ? redact(result) : result;
}

function filterConnection(connection: Connection, options: FilterOptions): Connection {
  return override(connection, {
    open: async (sessionOptions) => filterSession(await connection.open(sessionOptions), options),
    withProbeSession: (address, sessionOptions, work) =>
      connection.withProbeSession(address, sessionOptions, (session) => work(filterSession(session, options))),
  });
}

/** Returns a context in which every way to ZooKeeper passes the filter. */
export function withSecretFilter<Context extends Pick<UiContext, 'showsSecrets' | 'connect' | 'connection'>>(
  context: Context,
): Context {
  const connect = async (): Promise<ConnectedSession> => {
    const { session, connection } = await context.connect();
    return { session: filterSession(session, context), connection: filterConnection(connection, context) };
  };
  const connection = async (): Promise<Connection> => filterConnection(await context.connection(), context);
  return { ...context, connect, connection };
}

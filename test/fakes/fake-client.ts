/** A client on a fake tree, for tests of the real session. It supports plain reads and writes, and no watches. */
import { ZkdError } from '../../src/errors.js';
import { currentTimestamp } from '../../src/runtime/timestamp.js';
import type { Callback, Client, ClientRequests } from '../../src/zookeeper/client.js';
import type { CreateMode } from '../../src/zookeeper/port.js';
import type { RawStat } from '../../src/zookeeper/stat.js';
import { treeFailure, type Caller, type FakeTree } from './fake-tree.js';

const CONNECTION_LOSS = -4;
const CODES: Readonly<Record<string, number>> = { 'no-node': -101, 'bad-version': -103, 'node-exists': -110 };
/** In the order of the protocol's flags. */
const MODES: readonly CreateMode[] = ['persistent', 'ephemeral', 'persistent-sequential', 'ephemeral-sequential'];
/** In the order of the protocol's bits. */
const PERMISSIONS = ['read', 'write', 'create', 'delete', 'admin'];

/** Runs instead of a request whose connection is lost. It calls `apply` if the request has reached the server. */
type Loss = (apply: () => void) => void;

export interface FakeClient extends Client {
  /** Makes the next request fail with a connection loss. Repeated calls queue more losses. */
  loseNext(loss?: Loss): void;
}

function unsupported(): never {
  throw new Error('The fake client does not support this request');
}

const optional = (version: number): number | undefined => (version === -1 ? undefined : version);

const toBits = (permissions: readonly string[]): number =>
  PERMISSIONS.reduce((bits, name, index) => (permissions.includes(name) ? bits + 2 ** index : bits), 0);

function readStat(tree: FakeTree, path: string): RawStat {
  const stat = tree.stat(path);
  if (!stat) throw treeFailure('no-node', path);
  const zxids = { czxid: BigInt(stat.czxid), mzxid: BigInt(stat.mzxid), pzxid: BigInt(stat.pzxid) };
  return { ...stat, ...zxids, ctime: 0, mtime: 0, ephemeralOwner: stat.ephemeralOwner?.slice(2) ?? '0' };
}

function execute<T>(perform: () => T): Parameters<Callback<T>> {
  try {
    return [0, perform()];
  } catch (error) {
    const code = error instanceof ZkdError ? CODES[String(error.details['reason'])] : undefined;
    if (code === undefined) throw error;
    return [code];
  }
}

function createRequests(tree: FakeTree, caller: Caller, losses: Loss[]): ClientRequests {
  const reply = <T>(done: Callback<T>, perform: () => T): void => {
    const loss = losses.shift();
    loss?.(perform);
    const result: Parameters<Callback<T>> = loss ? [CONNECTION_LOSS] : execute(perform);
    setImmediate(() => done(...result));
  };
  const withStat = <T>(path: string, response: T): T & { stat: RawStat } => ({
    ...response,
    stat: readStat(tree, path),
  });
  const readAcl = (path: string) =>
    tree.acl(path, caller).map((entry) => ({ ...entry, permissions: toBits(entry.permissions) }));
  return {
    get: (path, _, done) => reply(done, () => withStat(path, { data: tree.read(path, caller) })),
    exists: (path, _, done) => reply(done, () => withStat(path, {})),
    children: (path, _, done) => reply(done, () => withStat(path, { names: [...tree.children(path, caller)] })),
    getAcl: (path, done) => reply(done, () => withStat(path, { acl: readAcl(path) })),
    create: (path, data, { flags, acl }, done) =>
      reply(done, () => tree.create(path, data, { mode: MODES[flags], acl }, caller)),
    set: (path, data, version, done) =>
      reply(done, () => withStat(path, tree.set(path, data, optional(version), caller))),
    setAcl: (path, acl, version, done) =>
      reply(done, () => withStat(path, tree.setAcl(path, acl, optional(version), caller))),
    delete: (path, version, done) =>
      reply(done, (): undefined => {
        tree.delete(path, optional(version), caller);
      }),
    sync: (_, done) => reply(done, () => undefined),
    createWithStat: unsupported,
    transact: unsupported,
    authenticate: unsupported,
    watchTree: unsupported,
  };
}

/** Returns a connected client. `id` is the id of its session, in hexadecimal without a prefix. */
export function createFakeClient(tree: FakeTree, id: string): FakeClient {
  const sessionId = `0x${id}`;
  const losses: Loss[] = [];
  return {
    resumeToken: { id, password: Buffer.alloc(16), server: undefined, zxid: 0n },
    timeoutMs: 10_000,
    requestedAt: currentTimestamp(),
    isReadOnly: false,
    isKeeper: false,
    requests: createRequests(tree, { sessionId, identities: [] }, losses),
    loseNext: (loss = () => undefined) => void losses.push(loss),
    defer: (task) => task(),
    listen: () => undefined,
    restore: () => undefined,
    drop: () => undefined,
    async end() {
      tree.endSession(sessionId);
      return true;
    },
  };
}

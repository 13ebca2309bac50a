/** Tests how a session handles the replies of a real server after a proxy has replaced them. */
import { beforeAll, beforeEach, describe, expect, it } from 'vitest';
import {
  OPEN_ACL,
  openSession,
  parseConnectString,
  type ServerAddress,
  type ZooKeeperSession,
} from '../../../src/zookeeper/index.js';
import { failureOf } from '../../support/failure-of.js';
import { useEnsembles } from '../../support/scenario.js';
import {
  replyHeader,
  EVENT,
  withLengthPrefix,
  openPacketProxy,
  type PacketProxy,
  type Replace,
} from './packet-proxy.js';

const GET = 4;
const MULTI_READ = 22;
const ADD_WATCH = 106;
/** On a busy machine, a server may need seconds to accept a connection. */
const LONG_TIMEOUT_MS = 20_000;
/** The timeout of the tests that wait until it has passed. It also applies to their first connection. */
const SHORT_TIMEOUT_MS = 4000;
const ensembles = useEnsembles();
let server: ServerAddress;
let proxy: PacketProxy;
let session: ZooKeeperSession;
beforeAll(async () => {
  const { cluster } = await ensembles.share();
  [server = { host: '', port: 0 }] = parseConnectString(cluster.connect).servers;
});
beforeEach(async () => {
  proxy = await openPacketProxy(server);
  session = await openSession({ servers: [proxy.address], timeoutMs: LONG_TIMEOUT_MS });
  return async () => {
    await session.close();
    await proxy.close();
  };
});

/** Replaces the replies to this many reads. */
const replaceReads = (count: number, bytes: (xid: number, answer: Buffer) => Buffer): Replace => {
  let left = count;
  return ({ xid, type }, answer) => (type === GET && left-- > 0 ? { bytes: bytes(xid, answer) } : undefined);
};

describe.each<readonly [what: string, bytes: (xid: number, answer: Buffer) => Buffer]>([
  ['is cut off in its middle', (xid, answer) => Buffer.concat([replyHeader(xid, 0, 36), answer.subarray(16, 36)])],
  ['has a length that no answer has', () => Buffer.from('7fffffff', 'hex')],
  ['has a negative length', () => Buffer.from('ffffffff', 'hex')],
  ['belongs to no request', (xid) => replyHeader(xid + 100, 0)],
  ['is not of this protocol', () => Buffer.from('HTTP/1.1 400 Bad Request\r\n\r\n')],
])('a reply that %s', (_, bytes) => {
  it('closes the connection, and the session retries on the next one', async () => {
    proxy.replace = replaceReads(1, bytes);
    expect((await session.get('/')).stat.version).toBe(0);
    expect(session.state).toBe('connected');
  });

  it('makes the request time out if every reply is like that', async () => {
    await session.close();
    session = await openSession({ servers: [proxy.address], timeoutMs: SHORT_TIMEOUT_MS });
    proxy.replace = replaceReads(Infinity, bytes);
    const startedAt = performance.now();
    expect((await failureOf(session.get('/'))).code).toBe('zookeeper-unavailable');
    expect(performance.now() - startedAt).toBeLessThan(2 * SHORT_TIMEOUT_MS);
  });
});

it('an unknown error code appears in the message', async () => {
  proxy.replace = replaceReads(1, (xid) => replyHeader(xid, -4711));
  expect(await failureOf(session.get('/'))).toMatchObject({
    code: 'failure',
    message: expect.stringContaining('-4711') as string,
  });
});

it('a session continues after a server without tree watches rejects one and closes the connection', async () => {
  proxy.replace = ({ xid, type }) => (type === ADD_WATCH ? { bytes: replyHeader(xid, -6), end: true } : undefined);
  expect(await session.watchTree('/', () => undefined)).toBeNull();
  expect((await session.get('/')).stat.version).toBe(0);
});

it('a connection that ends between two events of one transaction loses neither', async () => {
  const data = Buffer.alloc(0);
  const paths = ['/first', '/second'];
  const writer = await openSession({ servers: [server] });
  await writer.transact(paths.map((path) => ({ kind: 'create', path, data, acl: OPEN_ACL })));
  const fired: string[] = [];
  for (const path of paths) {
    const { watch } = await session.watchNode(path);
    const follow = async (): Promise<void> => {
      while ((await watch.next()) !== 'fired');
      fired.push(path);
    };
    follow().catch(() => undefined);
  }
  proxy.replace = (request, event) => {
    if (request !== EVENT) return undefined;
    proxy.replace = () => undefined;
    return { bytes: withLengthPrefix(event), end: true };
  };
  await writer.transact(paths.map((path) => ({ kind: 'set', path, data })));
  await writer.close();
  await expect.poll(() => fired).toEqual(paths);
});

describe('many reads at once', () => {
  const none = Buffer.alloc(0);

  /** Reads until the session sends several reads in one request. Returns how often it has done that. */
  const readMuch = async (path: string, answers?: Replace): Promise<() => number> => {
    let groups = 0;
    proxy.replace = (request, answer) => {
      if (request.type === MULTI_READ) groups += 1;
      return answers?.(request, answer);
    };
    while (groups === 0) await Promise.all(Array.from({ length: 64 }, () => session.get(path)));
    return () => groups;
  };

  it('return the same data, stats and errors as single reads', async () => {
    const data = (index: number): Buffer => Buffer.alloc(index * 10, `${index}`);
    await session.create('/many', none);
    const paths = Array.from({ length: 100 }, (_, index) => `/many/${index}`);
    await Promise.all(paths.map((path, index) => session.create(path, data(index), { mode: 'ephemeral' })));
    await session.setAcl('/many/7', [{ scheme: 'digest', id: 'a:b', permissions: ['read'] }]);
    const countGroups = await readMuch('/many');
    const before = countGroups();
    const reads = [...paths, '/many/none'].map((path) => session.get(path));
    const stats = Promise.allSettled(paths.map((path) => session.exists(path)));
    const found = await Promise.allSettled(reads);
    expect(countGroups()).toBeGreaterThan(before);
    for (const [index, stat] of (await stats).entries()) {
      if (index === 7) continue;
      expect(stat.status === 'fulfilled' && found[index]).toEqual({
        status: 'fulfilled',
        value: { data: data(index), stat: stat.status === 'fulfilled' && stat.value },
      });
    }
    const reasonOf = (index: number): unknown => {
      const result = found[index];
      return result?.status === 'rejected' && (result.reason as { details: { reason: string } }).details.reason;
    };
    expect([reasonOf(7), reasonOf(100)]).toEqual(['no-auth', 'no-node']);
  });

  it('are retried one by one if the server turns out not to support groups', async () => {
    const refuse: Replace = ({ xid, type }) =>
      type === MULTI_READ ? { bytes: replyHeader(xid, -6), end: true } : undefined;
    await readMuch('/', refuse);
    expect((await session.get('/')).stat.version).toBe(0);
    expect(session.state).toBe('connected');
  });
});

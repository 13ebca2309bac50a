/**
 * An imitation of ClickHouse Keeper, which follows Keeper's source, because no build of it is available to the tests.
 * Each member relays to one real ZooKeeper server, and changes what Keeper does differently. This file has the
 * differences of sessions, `tree.ts` those of znodes, and `words.ts` the four-letter words.
 */
import { once } from 'node:events';
import { createConnection, createServer, type AddressInfo, type Socket } from 'node:net';
import { expect, onTestFinished } from 'vitest';
import { formatServer, type ServerAddress } from '../../../src/zookeeper/index.js';
import { OP, PacketSplitter, PacketWriter } from '../../../src/zookeeper/jute/index.js';
import { replyHeader, withLengthPrefix } from '../../integration/zookeeper/packet-proxy.js';
import { KeeperTree } from './tree.js';
import { DEFAULT_WORDS, respondTo } from './words.js';

export interface KeeperMember {
  readonly id: number;
  readonly mode: 'leader' | 'follower' | 'observer';
  readonly address: ServerAddress;
  /** The connections that have a session, with its id. */
  readonly sessions: Map<Socket, bigint>;
  hasLeader: boolean;
  /** What the member does instead of committing a transaction. */
  transactionFault?: 'hangs-up' | 'times-out';
}

export interface Keeper {
  readonly members: readonly KeeperMember[];
  readonly connect: string;
  /** The four-letter words that are allowed. */
  readonly words: Set<string>;
  readonly tree: KeeperTree;
}

const READS: readonly number[] = [OP.exists, OP.get, OP.getAcl, OP.children];
const WRITES: readonly number[] = [OP.create, OP.delete, OP.set, OP.setAcl, OP.multi];
const KNOWN_REQUESTS = [...READS, ...WRITES, OP.sync, OP.ping, OP.auth, OP.close];
const REJECTED_VERSION = 42;
const OPERATION_TIMEOUT = -7;

/** Starts members with the ids 11, 12 and so on, which run until the end of the test. */
export async function startKeeper(
  backend: ServerAddress,
  modes: readonly KeeperMember['mode'][] = ['leader', 'follower', 'follower'],
): Promise<Keeper> {
  const members: KeeperMember[] = [];
  const sockets = new Set<Socket>();
  for (const [index, mode] of modes.entries()) {
    const server = createServer({ allowHalfOpen: true, noDelay: true }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    onTestFinished(() => void server.close());
    const address = { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
    const member = { id: 11 + index, mode, address, sessions: new Map(), hasLeader: true };
    members.push(member);
    server.on('connection', (client) => {
      sockets.add(client);
      client.on('error', () => undefined);
      client.once('data', (chunk: Buffer) => {
        if (chunk[0] !== 0) client.end(respondTo(chunk.toString('latin1', 0, 4), member, keeper, client));
        else if (member.hasLeader) relaySession(client, chunk, member, keeper.tree, backend);
        else client.end(connectResponse(REJECTED_VERSION, 10_000, -1n));
      });
    });
  }
  const connect = members.map(({ address }) => formatServer(address)).join();
  const keeper = { members, connect, words: new Set(DEFAULT_WORDS), tree: await KeeperTree.create(backend, members) };
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    expect(keeper.tree.hasCrashed, 'a transaction without steps crashes Keeper').toBe(false);
  });
  return keeper;
}

/** Keeper's response has a password of zeros, and no byte for read-only mode. */
const connectResponse = (version: number, timeoutMs: number, id: bigint): Buffer =>
  new PacketWriter().int(version).int(timeoutMs).long(id).buffer(Buffer.alloc(16)).packet();

function relaySession(client: Socket, hello: Buffer, member: KeeperMember, tree: KeeperTree, backend: ServerAddress) {
  const server = createConnection({ ...backend, noDelay: true });
  const replyEditors = new Map<number, (reply: Buffer) => Buffer | undefined>();
  let expiry: NodeJS.Timeout | undefined;

  const relayRequest = (request: Buffer): void => {
    const xid = request.readInt32BE();
    const type = request.readInt32BE(4);
    const fault = type === OP.multi ? member.transactionFault : undefined;
    if (!KNOWN_REQUESTS.includes(type) || fault === 'hangs-up') return void client.destroy();
    if (fault === 'times-out') return void client.write(replyHeader(xid, OPERATION_TIMEOUT));
    // The leader, which expires sessions, does not learn about the reads on another member.
    if (member.mode === 'leader' || !READS.includes(type)) expiry?.refresh();
    const { forwarded, editReply } = tree.translate(request);
    replyEditors.set(xid, type === OP.close ? () => undefined : editReply);
    server.write(withLengthPrefix(forwarded));
  };
  const grantSession = (response: Buffer): void => {
    const timeoutMs = response.readInt32BE(4);
    const id = response.readBigInt64BE(8);
    member.sessions.set(client, id);
    expiry = setTimeout(() => client.destroy(), timeoutMs);
    client.write(connectResponse(0, timeoutMs, id));
  };
  const relayReply = (reply: Buffer): void => {
    const edit = replyEditors.get(reply.readInt32BE());
    const edited = edit ? edit(reply) : reply;
    if (edited) client.write(withLengthPrefix(edited));
  };

  // Keeper never resumes a session, so the id in the request is cleared.
  server.write(hello.fill(0, 20, 28));
  onPackets(client, relayRequest);
  onPackets(server, (packet) => (expiry ? relayReply(packet) : grantSession(packet)));
  client.on('end', () => server.end());
  server.on('error', () => undefined).on('close', () => client.end());
  client.on('close', () => {
    clearTimeout(expiry);
    member.sessions.delete(client);
    server.destroy();
  });
}

function onPackets(socket: Socket, handle: (packet: Buffer) => void): void {
  const splitter = new PacketSplitter();
  socket.on('data', (chunk: Buffer) => {
    for (const packet of splitter.split(chunk)) handle(packet);
  });
}

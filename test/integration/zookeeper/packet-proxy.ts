/** A proxy between a session and its server that can replace single packets. */
import { once } from 'node:events';
import { createConnection, createServer, type AddressInfo, type Socket } from 'node:net';
import type { ServerAddress } from '../../../src/zookeeper/index.js';
import { PacketSplitter } from '../../../src/zookeeper/protocol/packet-reader.js';

export interface Request {
  readonly xid: number;
  /** Its `OpCode`. */
  readonly type: number;
}

/**
 * Returns the bytes that the client gets instead of a reply, including the length, or undefined to keep the reply. With
 * `end`, the connection is closed afterwards.
 */
export type Replace = (request: Request, answer: Buffer) => { readonly bytes: Buffer; readonly end?: true } | undefined;

/** The placeholder request for a watch event. */
export const EVENT: Request = { xid: -1, type: 0 };

/** `replace` may be changed at any time. */
export interface PacketProxy {
  readonly address: ServerAddress;
  replace: Replace;
  /** Ends all connections. */
  drop(): void;
  close(): Promise<void>;
}

/** Returns the header of a reply, including its length. */
export function replyHeader(xid: number, code: number, length = 16): Buffer {
  const bytes = Buffer.alloc(20);
  bytes.writeInt32BE(length);
  bytes.writeInt32BE(xid, 4);
  bytes.writeInt32BE(code, 16);
  return bytes;
}

/** Makes the server look like another one. */
export interface Impersonation {
  /** The response to `srvr`. */
  readonly srvr: string;
  /** The request types that close the connection after the reply "unimplemented". */
  readonly unknown: readonly number[];
}

/** Prefixes a packet with its length. */
export const withLengthPrefix = (packet: Buffer): Buffer =>
  Buffer.concat([replyHeader(0, 0, packet.length).subarray(0, 4), packet]);

export async function openPacketProxy(target: ServerAddress, disguise?: Impersonation): Promise<PacketProxy> {
  const sockets = new Set<Socket>();
  const server = createServer((client) => {
    const upstream = createConnection(target);
    const requests = new Map([[EVENT.xid, EVENT]]);
    const asked = new PacketSplitter();
    const answered = new PacketSplitter();
    let isFirst = true;
    // The connection may also be for a four-letter word or a TLS handshake.
    let isSession: boolean | undefined;
    client.on('data', (chunk: Buffer) => {
      isSession ??= chunk.readInt32BE() < 100;
      for (const packet of isSession ? asked.split(chunk) : []) {
        const request = { xid: packet.readInt32BE(), type: packet.readInt32BE(4) };
        requests.set(request.xid, request);
        if (!client.writable) return;
        if (isFirst || !disguise?.unknown.includes(request.type)) upstream.write(withLengthPrefix(packet));
        else client.end(replyHeader(request.xid, -6));
      }
      if (disguise && chunk.toString() === 'srvr') client.end(disguise.srvr);
      else if (!isSession) upstream.write(chunk);
    });
    upstream.on('data', (chunk: Buffer) => {
      if (!isSession) client.write(chunk);
      if (!isSession) return;
      for (const packet of answered.split(chunk)) {
        const request = isFirst ? undefined : requests.get(packet.readInt32BE());
        isFirst = false;
        const { bytes, end } = (request && proxy.replace(request, packet)) ?? { bytes: withLengthPrefix(packet) };
        if (client.writable) client.write(bytes);
        if (end) client.end();
      }
    });
    for (const [socket, other] of [[client, upstream] as const, [upstream, client] as const]) {
      sockets.add(socket);
      socket.on('error', () => undefined).on('close', () => other.destroy());
    }
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const proxy: PacketProxy = {
    address: { host: '127.0.0.1', port: (server.address() as AddressInfo).port },
    replace: () => undefined,
    drop() {
      for (const socket of sockets) socket.destroy();
    },
    async close() {
      proxy.drop();
      server.close();
      await once(server, 'close');
    },
  };
  return proxy;
}

/**
 * Reads the open TCP connections of a container from /proc. HAProxy's own statistics are not enough for this, because
 * they omit the worker processes that are still running from before a reload.
 */
import { SocketAddress } from 'node:net';
import type { Engine } from './engine.js';
import { ignoreError } from '../runtime/ignore-error.js';

export interface OpenConnection {
  readonly localPort: number;
  /** The address of the remote end. */
  readonly address: string;
  readonly port: number;
}

const LISTENING = '0A';

/** Returns the open connections of a container, or undefined if it is not running or has no `cat`. */
export async function readConnections(engine: Engine, containerId: string): Promise<OpenConnection[] | undefined> {
  const result = await engine
    .exec(containerId, { command: ['cat', '/proc/net/tcp', '/proc/net/tcp6'] })
    .catch(ignoreError('The connections are reported as unknown'));
  const table = result?.stdout.toString() ?? '';
  if (!table.includes('local_address')) return undefined;
  const rows = table.matchAll(/^ *\d+: \w+:(\w{4}) ([\dA-F]{8}|[\dA-F]{32}):(\w{4}) (\w\w)(?: +\S+){5} +(\d+)/gm);
  // A socket without an inode has been closed by its process.
  return [...rows].flatMap(([, local = '', hex = '', remote = '', state, inode]) =>
    state === LISTENING || inode === '0'
      ? []
      : { localPort: parseInt(local, 16), address: parseAddress(hex), port: parseInt(remote, 16) },
  );
}

function parseAddress(hex: string): string {
  const bytes = Buffer.from(hex, 'hex').swap32();
  if (bytes.length === 4) return bytes.join('.');
  const expanded = bytes.toString('hex').replace(/.{4}(?=.)/g, '$&:');
  return new SocketAddress({ family: 'ipv6', address: expanded }).address;
}

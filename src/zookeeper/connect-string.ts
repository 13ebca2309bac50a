/**
 * Connection strings in the format of ZooKeeper's clients: `host:port,host:port/chroot`, IPv6 addresses in brackets,
 * default port 2181. Pure.
 */
import { ZkdError } from '../errors.js';
import type { ServerAddress } from './port.js';
import { checkPath } from './paths.js';

const DEFAULT_PORT = 2181;

export interface ConnectTarget {
  readonly servers: readonly ServerAddress[];
  /** The prefix of all paths, or null for the entire tree. */
  readonly chroot: string | null;
}

/** Formats a connection string; {@link parseConnectString} reads it. */
export const formatConnectString = ({ servers, chroot }: ConnectTarget): string =>
  `${servers.map(formatServer).join(',')}${chroot ?? ''}`;

/** Parses a connection string. Throws `usage` with the part that is wrong. */
export function parseConnectString(text: string): ConnectTarget {
  const connectString = withOneChroot(text.trim().replace(/,\s*$/, ''));
  const slash = connectString.indexOf('/');
  const hosts = slash === -1 ? connectString : connectString.slice(0, slash);
  const chroot = slash === -1 ? '' : connectString.slice(slash).trim();
  if (chroot.startsWith('//')) throw invalidConnectStringError(text, 'use host:port, not a URL');
  return {
    servers: hosts.split(',').map((part) => parseServer(part.trim(), text)),
    chroot: chroot === '' || chroot === '/' ? null : checkPath(chroot),
  };
}

/**
 * Rewrites `a:1/x,b:2/x`, a common form in Kafka and Solr settings, to `a:1,b:2/x`. Throws `usage` if the hosts have
 * different chroots, because the remaining hosts would otherwise be read as part of the first chroot.
 */
function withOneChroot(text: string): string {
  const parts = text.split(',').map((part) => part.trim());
  const isHost = (part: string): boolean => /^(\[[^\]]+\]|[^:/[\]\s]+):\d+(\/|$)/.test(part);
  const chrootOf = (part: string): string => /\/.*/s.exec(part)?.[0] ?? '';
  const chroots = new Set(parts.map(chrootOf));
  // A chroot may contain a comma, as in `a:1/x,y`. So a part without a port counts as a host only if it repeats the
  // chroot.
  const isRepeated = chroots.size === 1 && !chroots.has('');
  const hasEarlyChroot = parts.every(isHost) && parts.slice(0, -1).some((part) => chrootOf(part) !== '');
  if (parts.length < 2 || (!isRepeated && !hasEarlyChroot)) return text;
  const [chroot = ''] = chroots;
  if (chroots.size > 1) throw invalidConnectStringError(text, 'use one chroot for all hosts, at the end');
  return `${parts.map((part) => part.slice(0, part.length - chroot.length)).join()}${chroot}`;
}

function parseServer(part: string, connectString: string): ServerAddress {
  if (part === '')
    throw invalidConnectStringError(connectString, connectString.trim() === '' ? 'it is empty' : 'a host is missing');
  const bracketed = /^\[([0-9a-f:.]+(?:%[\w.-]+)?)\](?::(.*))?$/i.exec(part);
  const plain = /^([^:[\]\s@]+)(?::(.*))?$/.exec(part);
  const [, host, port] = bracketed ?? plain ?? [];
  if (host === undefined) {
    const problem =
      part.split(':').length > 2 && !part.includes('[')
        ? 'an IPv6 address needs brackets, as in [::1]:2181'
        : 'use host:port';
    throw invalidConnectStringError(connectString, `"${part}": ${problem}`);
  }
  if (port === undefined) return { host, port: DEFAULT_PORT };
  const portNumber = Number(port);
  if (!/^\d+$/.test(port) || portNumber < 1 || portNumber > 65_535)
    throw invalidConnectStringError(connectString, `"${part}": the port must be a number from 1 to 65535`);
  return { host, port: portNumber };
}

function invalidConnectStringError(text: string, problem: string): ZkdError {
  return new ZkdError('usage', `"${text}" is not a valid connection string: ${problem}`, {
    suggestions: ['Use host:port,host:port/chroot, for example 127.0.0.1:2181'],
  });
}

/** Formats `host:port`, with an IPv6 address in brackets. */
export function formatServer({ host, port }: ServerAddress): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

export const sharesServer = (servers: readonly ServerAddress[], others: readonly ServerAddress[]): boolean =>
  servers.some((server) => others.map(formatServer).includes(formatServer(server)));

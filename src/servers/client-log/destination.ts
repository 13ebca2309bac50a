/** Finds the ZooKeeper that a client tries to use. Pure. */
import type { ClientAnalysis } from './analyze.js';
import { SERVER } from './incidents.js';

export interface DialledServer {
  readonly host: string;
  readonly port: number;
  /** The address to which the host has resolved, if the log shows it. */
  readonly ip?: string;
}

export interface Destination {
  /** It is empty if neither the log nor the variables name a server. */
  readonly servers: readonly DialledServer[];
  /** It is empty if the client has none, and undefined if its connection string is unknown. */
  readonly chroot: string | undefined;
}

const CONNECT_STRING = /Initiating client connection, connectString=(\S+)/;
const CONNECT_VARIABLE = /(?:ZOOKEEPER|ZK)_?(?:CONNECT(?:_STRING)?|HOSTS?|QUORUM|SERVERS)$/i;
const ADDRESS = /^([\w.-]+|\[[\da-f:]+\])(?::(\d+))?$/i;
/** Matches how the clients without a table, and kazoo's failed lookups, name a server. */
const OTHER_SERVER = /(?<![\w.-])[\w.-]{1,253}:(?:\d?218\d|2281|9181)\b|(?<=Cannot resolve )[\w.-]+/;
const DEFAULT_PORT = 2181;

/** `env` has the variables of the client's container. */
export function findDestination({ entries }: ClientAnalysis, env: Readonly<Record<string, string>>): Destination {
  const start = entries.findLastIndex(({ text }) => CONNECT_STRING.test(text));
  const texts = entries.slice(Math.max(start, 0)).map(({ text }) => text);
  const logged = CONNECT_STRING.exec(texts[0] ?? '')?.[1];
  const configured = Object.entries(env).find(([name]) => CONNECT_VARIABLE.test(name))?.[1];
  const sources = [
    [...parseServers(logged), ...texts.flatMap(readAttempt)],
    texts.flatMap((text) => parseServers(OTHER_SERVER.exec(text)?.[0])),
    parseServers(configured),
  ];
  return {
    servers: sources.find(({ length }) => length > 0) ?? [],
    chroot: (logged ?? configured)?.replace(/^[^/]*(?:\/$)?/, ''),
  };
}

function parseServers(connectString = ''): DialledServer[] {
  const addresses = connectString.replace(/\/.*/, '').split(',');
  return addresses.flatMap((address) => {
    const [, host, port = DEFAULT_PORT] = ADDRESS.exec(address.trim()) ?? [];
    return host === undefined ? [] : { host, port: Number(port) };
  });
}

function readAttempt(text: string): DialledServer[] {
  const { name, ip, port } = SERVER.exec(text)?.groups ?? {};
  const host = name === '' ? ip : name;
  return host === undefined ? [] : [{ host, ip, port: Number(port) }];
}

/** Parses the `server.N` lines in which a server lists the members of its ensemble. Pure. */

export type Role = 'participant' | 'observer';

/** A member, as a line such as `zk2:2888:3888:participant;0.0.0.0:2181` describes it. */
export interface ListedServer {
  /** The first host at which the other members reach it. The AdminServer reports no addresses, but only the role. */
  readonly host: string | undefined;
  readonly quorumPort: number | undefined;
  readonly electionPort: number | undefined;
  readonly role: Role;
  readonly clientHost: string | undefined;
  /** The port for clients without TLS. */
  readonly clientPort: number | undefined;
  /** The address for clients with TLS, which a line can have since ZooKeeper 3.10, as in `;2181;2281` or `;;2281`. */
  readonly tlsHost?: string;
  readonly tlsPort?: number;
  /** The line up to the client address, in the form that `reconfig` accepts. */
  readonly peerPart: string;
  /** The member's group and the weight of its vote. They are set only if the configuration has groups. */
  readonly group?: number;
  readonly weight?: number;
}

/** The members by id. */
export type ServerList = ReadonlyMap<number, ListedServer>;

const PEER_ADDRESS = /^(?:\[([^\]]+)\]|([^:]+)):(\d+):(\d+)/;
/** ClickHouse Keeper writes `host:port;role;priority`, and calls an observer a learner. */
const KEEPER_LINE = /^\[?(.+?)\]?:\d+;(participant|learner)\b/;
const CLIENT_ADDRESS = /^(?:\[?(.+?)\]?:)?(\d+)$/;

/** Returns whether a host stands for all addresses, as it may in a server's own line. */
export const isWildcardHost = (host: string | undefined): boolean => /^[0.:]+$/.test(host ?? '');

const toPort = (digits: string | undefined): number | undefined => (digits === undefined ? undefined : Number(digits));

/** Parses the text after `server.N=`. */
export function parseServerLine(line: string): ListedServer {
  const [peerPart = '', clientPart = '', tlsPart = ''] = line.split(';');
  const [, ipv6Host, otherHost, quorumPort, electionPort] = PEER_ADDRESS.exec(peerPart) ?? [];
  const [, clientHost, clientPort] = CLIENT_ADDRESS.exec(clientPart) ?? [];
  const [, tlsHost, tlsPort] = CLIENT_ADDRESS.exec(tlsPart) ?? [];
  const [, keeperHost, keeperRole] = KEEPER_LINE.exec(line) ?? [];
  return {
    host: keeperHost ?? ipv6Host ?? otherHost,
    quorumPort: toPort(quorumPort),
    electionPort: toPort(electionPort),
    role: /(^|:)observer$/.test(peerPart) || keeperRole === 'learner' ? 'observer' : 'participant',
    clientHost,
    clientPort: toPort(clientPort),
    // The third part of a line of ClickHouse Keeper is a priority.
    ...(keeperRole === undefined && tlsPort !== undefined && { tlsHost, tlsPort: Number(tlsPort) }),
    peerPart,
  };
}

/** Parses the `server.N`, `group.N` and `weight.N` lines of a configuration. */
export function parseServerList(text: string): ServerList {
  const groups = [...readNumberedKeys(text, 'group')];
  const weights = readNumberedKeys(text, 'weight');
  const servers = new Map<number, ListedServer>();
  for (const [id, line] of readNumberedKeys(text, 'server')) {
    const [group] = groups.find(([, ids]) => ids.split(':').map(Number).includes(id)) ?? [];
    const vote = group === undefined ? {} : { group, weight: Number(weights.get(id) ?? 1) };
    servers.set(id, { ...parseServerLine(line), ...vote });
  }
  return servers;
}

function readNumberedKeys(text: string, prefix: string): Map<number, string> {
  const lines = text.matchAll(new RegExp(String.raw`^${prefix}\.(\d+)=(\S+)`, 'gm'));
  return new Map(Array.from(lines, ([, number, value = '']) => [Number(number), value]));
}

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
  /** The line up to the client address, in the form that `reconfig` accepts. */
  readonly peerPart: string;
}

/** The members by id. */
export type ServerList = ReadonlyMap<number, ListedServer>;

const PEER_ADDRESS = /^(?:\[([^\]]+)\]|([^:]+)):(\d+):(\d+)/;
const CLIENT_ADDRESS = /^(?:\[?(.+?)\]?:)?(\d+)$/;

const toPort = (digits: string | undefined): number | undefined => (digits === undefined ? undefined : Number(digits));

/** Parses the text after `server.N=`. */
export function parseServerLine(line: string): ListedServer {
  const [peerPart = '', clientPart = ''] = line.split(';');
  const [, ipv6Host, otherHost, quorumPort, electionPort] = PEER_ADDRESS.exec(peerPart) ?? [];
  const [, clientHost, clientPort] = CLIENT_ADDRESS.exec(clientPart) ?? [];
  return {
    host: ipv6Host ?? otherHost,
    quorumPort: toPort(quorumPort),
    electionPort: toPort(electionPort),
    role: /(^|:)observer$/.test(peerPart) ? 'observer' : 'participant',
    clientHost,
    clientPort: toPort(clientPort),
    peerPart,
  };
}

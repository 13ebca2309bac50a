/**
 * Configures HAProxy to look up the ids of containers at the engine's name server, so that a server follows its
 * container to a new address (ADR 18). Pure.
 */
import { isIP } from 'node:net';
import { PODMAN_DOMAIN } from '../../../engine/index.js';
import { serverKey, type Server } from '../servers/servers.js';

export interface NameServer {
  readonly address: string;
  /**
   * What follows an id in a name. Podman forwards no name below its own domain to another name server. Docker answers
   * with the address on a certain network only if its name follows.
   */
  readonly suffix: string;
}

const DOCKER_NAME_SERVER = '127.0.0.11';

/** Matches the names that HAProxy sends unchanged. It converts upper case, which Docker would not accept. */
const DOMAIN = /^(?=.{1,200}$)[a-z\d_-]{1,63}(\.[a-z\d_-]{1,63})*$/;

/**
 * Finds the engine's name server in the resolv.conf of a balancer. Returns undefined if the containers on its network
 * have no names, as on an engine's default network, or if an answer might be an address on another of its networks.
 */
export function findNameServer(resolvConf: string, network: string, hasOtherNetworks: boolean): NameServer | undefined {
  // A balancer on the default network gets a name server too, as soon as it is connected to a second network.
  if (network === 'bridge' || network === 'podman') return undefined;
  const lines = resolvConf.split('\n').map((line) => line.trim().split(/\s+/));
  const valuesOf = (keyword: string): string[] => lines.flatMap(([first, ...rest]) => (first === keyword ? rest : []));
  const [address = ''] = valuesOf('nameserver');
  if (hasOtherNetworks) {
    const canSelectNetwork = address === DOCKER_NAME_SERVER && DOMAIN.test(network);
    return canSelectNetwork ? { address, suffix: `.${network}` } : undefined;
  }
  if (address === DOCKER_NAME_SERVER) return { address, suffix: '' };
  const isPodman = isIP(address) !== 0 && valuesOf('search').includes(PODMAN_DOMAIN);
  return isPodman ? { address, suffix: `.${PODMAN_DOMAIN}` } : undefined;
}

/** Returns the name that HAProxy looks up for a server, or undefined if the server has a fixed address. */
export function nameOf(
  { container, isFixed }: Pick<Server, 'container' | 'isFixed'>,
  nameServer: NameServer | undefined,
): string | undefined {
  return nameServer && container !== undefined && !isFixed ? `${container}${nameServer.suffix}` : undefined;
}

/** The line includes the suffix, so that a change of the suffix causes a reload. */
const nameServerLine = ({ address, suffix }: NameServer): string =>
  `  nameserver engine${suffix} ${serverKey({ address, port: 53 })}`;

/** Returns why a configuration does not look up containers as it should, or null if it does. */
export function findLookupProblem(configuration: string, nameServer: NameServer | undefined): string | null {
  const [, line] = /^resolvers engine\n(.*)$/m.exec(configuration) ?? [];
  if (line === (nameServer && nameServerLine(nameServer))) return null;
  if (line === undefined) return 'its servers have fixed addresses, and do not follow their containers';
  return 'its networks have changed, so it may use the wrong addresses of its servers';
}

export const resolversSection = (nameServer: NameServer): string[] => [
  'resolvers engine',
  nameServerLine(nameServer),
  '  timeout resolve 250ms',
  '  timeout retry 500ms',
  '  resolve_retries 1',
  // A server loses its address with the second negative answer in a row.
  '  hold nx 400ms',
  '  hold other 400ms',
  '  hold refused 400ms',
  // No answer says nothing about a container. This is about the longest time that HAProxy accepts.
  '  hold timeout 24d',
];

/** The defaults of all slots. Several slots have the same address if a container serves on several ports. */
export const RESOLVING_DEFAULTS = 'default-server resolvers engine resolve-prefer ipv4 resolve-opts allow-dup-ip';

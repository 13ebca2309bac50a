/** Defines all names, labels and paths that belong to a balancer. Pure. */
import { BALANCER_LABEL } from '../../../cluster/index.js';
import { joinPath } from '../../../zookeeper/index.js';
import { invalidValue } from '../../../errors.js';
import { balancerNameOf, fallbackName } from '../../registry/index.js';

/** Version of the format of the labels. zkd does not touch balancers with a version that it does not know. */
export const SCHEMA = '1';
/** The version for the balancer of a compose project, whose name and alias an older zkd would not recognize. */
export const PROJECT_SCHEMA = '2';
/** Version of the format of `CONFIGURATION_FILE`. Unlike a label, that file changes in an existing container. */
export const CONFIGURATION_VERSION = 2;
export const ROLE = 'balancer';

export const LABEL = {
  schema: 'zkd.schema',
  role: 'zkd.role',
  /**
   * The creation settings as JSON. Settings that can change without a new container are stored in HAProxy's
   * configuration.
   */
  balancer: BALANCER_LABEL,
} as const;

/** `bin/setup` puts this label on the image it builds; the value is HAProxy's version. */
export const IMAGE_VERSION_LABEL = 'zkd.haproxy.version';
/** The HAProxy image that zkd is tested with, a long-term support release. */
export const DEFAULT_IMAGE = 'haproxy:2.6';
/** User id of HAProxy in the official image. */
export const HAPROXY_UID = 99;

/**
 * The folder with all of zkd's files in the container. It is in the container's writable layer, so it survives a
 * restart, but not the removal of the container.
 */
export const FOLDER = '/zkd';
export const CONFIGURATION_FILE = `${FOLDER}/haproxy.cfg`;
/** Stores which servers were removed recently and when, and the last known addresses of host names. */
export const MEMORY_FILE = `${FOLDER}/gone.json`;
export const MASTER_SOCKET = `${FOLDER}/master.sock`;
/** The port HAProxy listens on inside the container, also reachable from the container's network. */
export const PORT = 8080;
/** Name of the HAProxy backend that contains the servers. */
export const BACKEND = 'servers';
/**
 * The name of the backend if the configuration has parts that earlier versions of zkd would remove, such as a
 * certificate. Earlier versions do not recognize this backend name, so they leave the balancer unchanged.
 */
export const GUARDED_BACKEND = 'guarded-servers';

const CONTAINER_NAME = /^[a-zA-Z0-9][a-zA-Z0-9_.-]{1,127}$/;

/** Returns the name of a balancer of a compose project, or of one whose default name another ensemble has. */
export const fallbackNameOf = (owner: string, service: string): string => fallbackName(owner, balancerNameOf(service));

interface BalancedService {
  readonly service: string;
  readonly registry: { readonly cluster: string | null };
  readonly project?: string;
}

/** Returns the name that a balancer would have without the fallback, or undefined if it has no fallback name. */
export function defaultNameOf(name: string, { service, registry, project }: BalancedService): string | undefined {
  const owner = project ?? registry.cluster;
  return owner !== null && name === fallbackNameOf(owner, service) ? balancerNameOf(service) : undefined;
}

/** Returns the aliases that a balancer needs when it is connected to its network again. */
export function aliasesOf(name: string, balanced: BalancedService): string[] | undefined {
  const alias = defaultNameOf(name, balanced);
  return alias === undefined ? undefined : [alias];
}

export function parseContainerName(input: string): string {
  if (CONTAINER_NAME.test(input)) return input;
  throw invalidValue('Container name', input, 'at least two characters, and only letters, digits, "_", "." and "-"');
}

/** Returns the path of the lease znode that makes concurrent `lb up` commands for one balancer run one at a time. */
export const leasePath = (engineId: string, service: string, name = balancerNameOf(service)): string =>
  joinPath(joinPath('/zkd/balancers', engineId), name);

/** Returns the temporary name that a new container has until it replaces the old one. */
export const successorName = (name: string): string => `${name}-new`;

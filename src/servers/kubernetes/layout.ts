/** Finds ZooKeeper's container and client port in a pod, for the layouts of the common charts and operators. Pure. */
import { ZkdError } from '../../errors.js';
import { cmd } from '../../runtime/text/suggestion.js';
import type { Container, PodSpec } from './objects.js';

/** What the user has specified about the pods. */
export interface LayoutChoice {
  readonly container: string | undefined;
  /** The number or name of the client port. */
  readonly port: string | undefined;
  /** The path of the servers' configuration file. */
  readonly configFile?: string;
  readonly usesTls: boolean;
  /** The prefix of the flags in errors. */
  readonly flagPrefix: string;
}

export interface ClientPort {
  readonly port: number;
  /** Whether neither the user nor the pod has declared it as the port for this kind of client. */
  readonly isPortGuessed?: boolean;
}

export const DEFAULT_CLIENT_PORT = 2181;

const PLAIN_PORT_NAMES = ['client', 'tcp-client'];
/** These names do not show whether the port requires TLS. */
const OTHER_PORT_NAMES = ['clients', 'tcp-clients', 'zk'];
const TLS_PORT_NAMES = ['client-tls', 'tcp-client-tls', 'secure-client', 'client-secure'];
const ZOOKEEPER = /zookeeper/i;
/** The programs that accompany ZooKeeper, and often have its name in theirs. */
const COMPANION = /exporter|operator|metrics|jmx|navigator|backup/i;

const hasDefaultPort = ({ ports = [] }: Container): boolean =>
  ports.some(({ containerPort }) => containerPort === DEFAULT_CLIENT_PORT);

function isNamedZooKeeper({ name, image = '' }: Container): boolean {
  // The registry and the folders before the image's name say nothing about the program.
  const names = `${name} ${image.slice(image.lastIndexOf('/') + 1)}`;
  return ZOOKEEPER.test(names) && !COMPANION.test(names);
}

const findPort = ({ ports = [] }: Container, names: readonly string[]): number | undefined =>
  ports.find(({ name = '' }) => names.includes(name))?.containerPort;

const hasClientPort = (container: Container): boolean =>
  findPort(container, [...PLAIN_PORT_NAMES, ...TLS_PORT_NAMES, ...OTHER_PORT_NAMES]) !== undefined;

export const runsZooKeeper = ({ containers }: PodSpec): boolean =>
  containers.some((container) => hasDefaultPort(container) || isNamedZooKeeper(container));

/** Returns the container that runs ZooKeeper. `owner` names the pod or its StatefulSet in errors. */
export function chooseContainer({ containers }: PodSpec, choice: LayoutChoice, owner: string): Container {
  const suggestions = containers.map(({ name }) => cmd`--${choice.flagPrefix}kube-container ${name}`);
  if (choice.container !== undefined) {
    const named = containers.find(({ name }) => name === choice.container);
    if (named) return named;
    throw new ZkdError('usage', `${owner} has no container "${choice.container}"`, { suggestions });
  }
  // Each test narrows the candidates, unless none of them passes it.
  let candidates = containers;
  for (const test of [hasDefaultPort, isNamedZooKeeper, hasClientPort]) {
    if (candidates.some(test)) candidates = candidates.filter(test);
  }
  const [only, ...others] = candidates;
  if (only && others.length === 0) return only;
  throw new ZkdError('usage', `Cannot determine which container of ${owner} runs ZooKeeper`, { suggestions });
}

/**
 * Returns the port that the user has chosen, or else the one that the container declares, or else a guess. Checking a
 * guess against the servers' configuration costs one `kubectl exec` for each pod.
 */
export function chooseClientPort(container: Container, choice: LayoutChoice, owner: string): ClientPort {
  if (choice.port !== undefined) return { port: resolvePort(container, choice.port, choice, owner) };
  const plainPort = findPlainPort(container);
  const tlsPort = findPort(container, TLS_PORT_NAMES);
  const declared = choice.usesTls ? tlsPort : (plainPort ?? tlsPort);
  if (declared !== undefined) return { port: declared };
  return { port: plainPort ?? findPort(container, OTHER_PORT_NAMES) ?? DEFAULT_CLIENT_PORT, isPortGuessed: true };
}

function findPlainPort(container: Container): number | undefined {
  const isDefault = hasDefaultPort(container) && findPort(container, OTHER_PORT_NAMES) === undefined;
  return findPort(container, PLAIN_PORT_NAMES) ?? (isDefault ? DEFAULT_CLIENT_PORT : undefined);
}

function resolvePort(container: Container, text: string, { flagPrefix }: LayoutChoice, owner: string): number {
  const port = /^\d+$/.test(text) ? Number(text) : findPort(container, [text]);
  if (port !== undefined) return port;
  const ports = container.ports ?? [];
  throw new ZkdError('usage', `Container "${container.name}" of ${owner} has no port "${text}"`, {
    suggestions: ports.map(({ name, containerPort }) => cmd`--${flagPrefix}kube-port ${name ?? containerPort}`),
  });
}

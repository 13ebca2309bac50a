/** Flags for the path of the registry in ZooKeeper, and for the data that is registered for a container. */
import { string as stringArg } from '@oclif/core/args';
import { custom, option, string } from '@oclif/core/flags';
import { invalidValue, ZkdError } from '../../../errors.js';
import {
  ADVERTISE_MODES,
  DEFAULT_ROOT,
  NO_PORT,
  PAYLOADS,
  type ServicePort,
} from '../../../services/registry/index.js';
import { parseNodePath } from '../znode/znode.js';
import { repeatedValues } from '../common/repeated.js';

export const rootFlag = {
  root: custom({
    env: 'ZKD_CONTAINERS_ROOT',
    helpValue: 'PATH',
    default: DEFAULT_ROOT,
    parse: async (input) => parseRoot(input),
    summary: 'Parent znode of the services.',
  })(),
};

/** The flag for the registry's path, for commands whose `--root` has another meaning. */
export const registryFlag = {
  registry: custom({
    env: 'ZKD_CONTAINERS_ROOT',
    helpValue: 'PATH',
    default: DEFAULT_ROOT,
    parse: async (input) => parseRoot(input),
    summary: 'Parent znode of the registered services.',
  })(),
};

export const replicasArgument = {
  service: stringArg({ description: 'Service, or one of its containers.', required: true, ignoreStdin: true }),
};

const REPEATABLE = { multiple: true, multipleNonGreedy: true } as const;

const tagFlag = {
  tag: string({
    ...REPEATABLE,
    env: 'ZKD_TAG',
    helpValue: 'TAG',
    parse: async (input) => parseTag(input),
    summary: 'Tag of the instance. Can be repeated.',
  }),
};

/** The flag of commands that read instances. It does not read ZKD_TAG, which sets the tags of new records. */
export const tagFilterFlag = {
  tag: string({
    ...REPEATABLE,
    helpValue: 'TAG',
    parse: async (input) => parseTag(input),
    summary: 'Select only instances with this tag. If repeated, they must have all tags.',
  }),
};

function parseRoot(input: string): string {
  const root = parseNodePath(input);
  const [, top] = root.split('/');
  if (top !== 'zkd' && top !== 'zookeeper') return root;
  const owner = top === 'zkd' ? 'zkd' : 'ZooKeeper';
  throw new ZkdError('usage', `Services cannot be stored in "${input}": ${owner} keeps its own data there`);
}

/** Flags that select the registered address. */
export const addressFlags = {
  advertise: option({
    options: ADVERTISE_MODES,
    env: 'ZKD_ADVERTISE',
    default: 'network',
    summary: 'Kind of address to register.',
  })(),
  'host-address': string({
    env: 'ZKD_HOST_ADDRESS',
    helpValue: 'ADDRESS',
    parse: async (input) => parseHost(input),
    summary: "Address at which clients reach the engine's host.",
  }),
};

/** The flag of commands that decide the address of every container on an engine. */
export const preferredNetworkFlag = {
  network: string({
    env: 'ZKD_CONTAINERS_NETWORK',
    helpValue: 'NAME',
    summary: 'Network to use for a container that is on several and has no label zkd.network.',
  }),
};

/** Flags for the content of the records that a command writes. */
export const recordFlags = {
  ...tagFlag,
  payload: option({
    options: PAYLOADS,
    env: 'ZKD_PAYLOAD',
    default: 'none',
    summary: "Payload of the records. Curator clients without Spring Cloud cannot read Spring's.",
  })(),
};

const portFlag = custom<number>({ env: 'ZKD_PORT', helpValue: 'PORT', parse: async (input) => parsePort(input) });

export const serviceFlags = {
  service: string({
    env: 'ZKD_SERVICE',
    helpValue: 'NAME',
    required: true,
    summary: 'Name of the service (required).',
  }),
  port: portFlag({ required: true, summary: 'Port that the program listens on (required).' }),
};

/** The port of a container that the agent registers, which may be a worker. */
export const servicePortFlag = custom<ServicePort>({
  env: 'ZKD_PORT',
  helpValue: 'PORT|none',
  parse: async (input) => (input === NO_PORT ? NO_PORT : parsePort(input, `, or ${NO_PORT}`)),
});

/** The flags of {@link serviceFlags} for a command that derives their defaults from an image. */
export const derivedServiceFlags = {
  service: string({
    env: 'ZKD_SERVICE',
    helpValue: 'NAME',
    summary: "Service name. [default: --name, or the image's name]",
  }),
  port: servicePortFlag({ summary: 'Its port. [default: the only published or exposed]' }),
};

export const instanceIdFlag = {
  id: string({
    env: 'ZKD_ID',
    helpValue: 'ID',
    summary: "Id of the instance. [default: the container's short id and the port]",
  }),
};

/** Flags for additional information about an instance. */
export const instanceDetailFlags = {
  ...tagFlag,
  metadata: string({
    ...REPEATABLE,
    env: 'ZKD_METADATA',
    helpValue: 'KEY=VALUE',
    summary: 'Metadata of the instance. Can be repeated.',
  }),
  weight: custom<number>({
    env: 'ZKD_WEIGHT',
    helpValue: 'N',
    parse: async (input) => parseWeight(input),
    summary: 'Share of the load, relative to the other instances. [default: 1]',
  })(),
};

/** Parsed values of {@link instanceDetailFlags}. */
export interface InstanceDetailFlagValues {
  readonly tag?: readonly string[];
  readonly metadata?: readonly string[];
}

export function instanceDetailsOf({ tag, metadata }: InstanceDetailFlagValues): {
  readonly tags: readonly string[];
  readonly metadata: Record<string, string>;
} {
  return { tags: repeatedValues(tag), metadata: parseMetadata(repeatedValues(metadata)) };
}

function parseHost(input: string): string {
  if (/^[\w.:-]+$/.test(input)) return input;
  throw invalidValue('Address', input, 'a host name or an IP address');
}

function parseTag(input: string): string {
  if (input.trim() !== '') return input;
  throw new ZkdError('usage', 'A tag must not be empty');
}

function parsePort(input: string, alternative = ''): number {
  const port = Number(input);
  if (!/^\d+$/.test(input) || port < 1 || port > 65_535)
    throw invalidValue('Port', input, `a number from 1 to 65535${alternative}`);
  return port;
}

function parseWeight(input: string): number {
  const weight = Number(input);
  if (!/^\d+(\.\d+)?$/.test(input)) throw invalidValue('Weight', input, '0 or a positive number');
  return weight;
}

function parseMetadata(pairs: readonly string[]): Record<string, string> {
  return Object.fromEntries(
    pairs.map((pair) => {
      const equalsIndex = pair.indexOf('=');
      // The error does not echo the value, because it may be a secret.
      if (equalsIndex === 0) throw new ZkdError('usage', 'Metadata has no key: use KEY=VALUE');
      if (equalsIndex === -1) throw invalidValue('Metadata', pair, 'KEY=VALUE');
      return [pair.slice(0, equalsIndex), pair.slice(equalsIndex + 1)];
    }),
  );
}

export const serviceOrInstanceArgument = {
  instance: stringArg({
    description: 'Service, name or id of a container, or SERVICE/ID, id or address of an instance.',
    required: true,
    ignoreStdin: true,
  }),
};

export const instanceArgument = {
  instance: stringArg({
    description: 'Name or id of a container, or SERVICE/ID, id or address of an instance.',
    required: true,
    ignoreStdin: true,
  }),
};

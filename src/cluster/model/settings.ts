/**
 * Defines the settings of an ensemble, in a table with one row for each. The table determines the settings' types,
 * flags, variables, `zkd.yaml` keys and labels. It also determines how they are compared and restored. Pure.
 */
import { isIPv4 } from 'node:net';
import { DEFAULT_IMAGE } from '../../engine/images/index.js';
import { formatBytes, parseBytes, parseDecimal, parseWholeNumber } from '../../runtime/text/quantities.js';
import { parseJavaOptions } from './custom-settings.js';
import { HOST_FILES } from './host-files.js';
import {
  ALIASES,
  HOST_NAMES,
  defineValueKind,
  NETWORK,
  SUBNET,
  TICK_TIME,
  booleanValue,
  integerValue,
  patternValue,
  ZOO_SETTINGS,
  type ValueKind,
} from './setting-values.js';
import { GIB, MIB } from '../../runtime/bytes.js';

/**
 * Decides which short help describes the flag of a setting: that of every command that has the flag (`essential`), only
 * that of `cluster up` (`common`), or none (`advanced`).
 */
export type HelpTier = 'essential' | 'common' | 'advanced';

export interface Setting<T> extends ValueKind<T> {
  /** The name of the flag. The file key follows from it: `tick-time`, `tickTime`. */
  readonly flag: string;
  /** Set if the flag can be repeated. `parse` then receives one value on each line. */
  readonly isRepeated?: true;
  /** The environment variable of the flag. A new setting has none. */
  readonly variable?: string;
  /** The value for a new ensemble, and for one that was stored without this setting. */
  readonly default: NoInfer<T>;
  /** The help text of the flag. A flag without `value` is a boolean flag. */
  readonly help: {
    readonly tier: HelpTier;
    readonly value?: string;
    readonly summary: string;
    readonly default?: string;
  };
  /**
   * What `up` does if the value changes: `replace` the members one by one, `refuse` the change, or only `store` it.
   * `planned` means that `plan/` has special rules for the setting.
   */
  readonly onChange: 'replace' | 'refuse' | 'store' | 'planned';
  /**
   * Whether an ensemble that is created from a backup inherits the setting. Settings that depend on where the ensemble
   * runs, such as its ports and network, are not inherited.
   */
  readonly isRestored: boolean;
}

const RESTART_POLICIES = ['unless-stopped', 'no'] as const;
/** There is no level above `warn`, because zkd finds the causes of faults in the warnings. */
const LOG_LEVELS = ['debug', 'info', 'warn', 'default'] as const;

const row = <T>(setting: Setting<T>): Setting<T> => setting;

const ROWS = {
  size: row({
    flag: 'size',
    variable: 'ZKD_SIZE',
    ...integerValue('Size', 1, 9),
    default: 3,
    help: { tier: 'essential', value: '1-9', summary: 'Number of voting members.' },
    onChange: 'planned',
    isRestored: true,
  }),
  observers: row({
    flag: 'observers',
    variable: 'ZKD_OBSERVERS',
    ...integerValue('Number of observers', 0, 9),
    default: 0,
    help: { tier: 'common', value: '0-9', summary: 'Number of non-voting members.' },
    onChange: 'planned',
    isRestored: true,
  }),
  image: row({
    flag: 'image',
    variable: 'ZKD_IMAGE',
    ...patternValue('Image', 'an image reference such as zookeeper:3.9', /^[A-Za-z0-9][\w./:@-]{0,254}$/),
    default: DEFAULT_IMAGE,
    help: { tier: 'essential', value: 'REFERENCE', summary: 'ZooKeeper image.' },
    onChange: 'planned',
    isRestored: true,
  }),
  /** The first host port. With `auto`, zkd chooses it when the ensemble is created. */
  clientPort: row<number | 'auto'>({
    flag: 'client-port',
    variable: 'ZKD_CLIENT_PORT',
    allowed: 'a port from 1024 to 65535, or auto',
    parse: (input) => (input === 'auto' ? 'auto' : parseWholeNumber(input, 'Client port', 1024, 65535)),
    default: 'auto',
    help: {
      tier: 'essential',
      value: 'PORT|auto',
      summary: "First of the members' consecutive host ports.",
      default: '2181 if free, else auto',
    },
    onChange: 'planned',
    isRestored: false,
  }),
  /** The host port of the AdminServer of member 1. Null turns the AdminServer off. */
  adminPort: row<number | null>({
    flag: 'admin-port',
    allowed: 'a port from 1024 to 65535, or none',
    parse: (input) => (input === 'none' ? null : parseWholeNumber(input, 'Admin port', 1024, 65535)),
    default: null,
    help: {
      tier: 'advanced',
      value: 'PORT|none',
      summary: "Publish the members' AdminServers on consecutive host ports, without snapshot and restore.",
    },
    onChange: 'replace',
    isRestored: false,
  }),
  bind: row({
    flag: 'bind',
    variable: 'ZKD_BIND',
    ...defineValueKind('Bind address', 'an IPv4 address such as 127.0.0.1', (input) =>
      isIPv4(input) ? input : undefined,
    ),
    default: '127.0.0.1',
    help: { tier: 'common', value: 'ADDRESS', summary: 'Host address to publish the ports on.' },
    onChange: 'replace',
    isRestored: false,
  }),
  /** An existing network to join; null to create a separate one. */
  network: row<string | null>({
    flag: 'network',
    variable: 'ZKD_CLUSTER_NETWORK',
    ...NETWORK,
    default: null,
    help: {
      tier: 'common',
      value: 'NAME',
      summary: 'Existing network to join. zkd never removes it.',
      default: 'a new network',
    },
    onChange: 'refuse',
    isRestored: false,
  }),
  /** DNS names that all members share on their network. */
  alias: row({
    flag: 'alias',
    ...ALIASES,
    isRepeated: true,
    default: [],
    help: {
      tier: 'common',
      value: 'NAME',
      summary: 'Let containers on the network connect to NAME:2181. Can be repeated.',
    },
    onChange: 'replace',
    isRestored: false,
  }),
  subnet: row<string | null>({
    flag: 'subnet',
    variable: 'ZKD_SUBNET',
    ...SUBNET,
    default: null,
    help: { tier: 'advanced', value: 'CIDR', summary: 'Subnet of the new network.', default: 'chosen by the engine' },
    onChange: 'refuse',
    isRestored: false,
  }),
  heapBytes: row({
    flag: 'heap',
    variable: 'ZKD_HEAP',
    allowed: 'a size from 32m to 64g',
    parse: (input) => parseBytes(input, 'Heap', 32 * MIB, 64 * GIB),
    format: formatBytes,
    default: 256 * MIB,
    help: { tier: 'essential', value: 'SIZE', summary: 'Java heap of each member.' },
    onChange: 'replace',
    isRestored: true,
  }),
  /** The memory limit. Null means the heap size plus 256 MB. */
  memoryBytes: row<number | null>({
    flag: 'memory',
    variable: 'ZKD_CLUSTER_MEMORY',
    allowed: 'a size from 64m to 256g, or none for heap + 256m',
    parse: (input) => (input === 'none' ? null : parseBytes(input, 'Memory', 64 * MIB, 256 * GIB)),
    format: (value) => (value === null ? 'heap + 256m' : formatBytes(value)),
    default: null,
    help: { tier: 'advanced', value: 'SIZE', summary: 'Memory limit of each member.' },
    onChange: 'replace',
    isRestored: true,
  }),
  cpus: row<number | null>({
    flag: 'cpus',
    variable: 'ZKD_CLUSTER_CPUS',
    allowed: 'a number from 0.1 to 256, or none for no limit',
    parse: (input) => (input === 'none' ? null : parseDecimal(input, 'Number of CPUs', 0.1, 256)),
    default: null,
    help: { tier: 'advanced', value: 'NUMBER', summary: 'CPU limit of each member.' },
    onChange: 'replace',
    isRestored: true,
  }),
  tickTimeMs: row({
    flag: 'tick-time',
    variable: 'ZKD_TICK_TIME',
    ...TICK_TIME,
    default: 2000,
    help: { tier: 'advanced', value: 'DURATION', summary: "ZooKeeper's basic time unit." },
    onChange: 'replace',
    isRestored: true,
  }),
  /** Additional zoo.cfg settings. */
  set: row({
    flag: 'set',
    variable: 'ZKD_SET',
    ...ZOO_SETTINGS,
    isRepeated: true,
    default: {},
    help: {
      tier: 'common',
      value: 'KEY=VALUE',
      summary: 'Any other zoo.cfg setting. Can be repeated; ZKD_SET takes one per line.',
    },
    onChange: 'planned',
    isRestored: true,
  }),
  /** The servers' Java options, as on the command line. */
  javaOptions: row({
    flag: 'java-options',
    variable: 'ZKD_JAVA_OPTIONS',
    allowed: 'options such as -XX:+UseG1GC, separated by spaces, or none',
    parse: parseJavaOptions,
    default: null,
    help: { tier: 'advanced', value: 'OPTIONS', summary: 'JVM options of the servers, as one argument.' },
    onChange: 'replace',
    isRestored: true,
  }),
  /** Files and folders of the engine's host that the members can read. */
  volume: row({
    flag: 'volume',
    ...HOST_FILES,
    isRepeated: true,
    default: [],
    help: {
      tier: 'advanced',
      value: 'HOST:CONTAINER:ro',
      summary: 'Give the members a read-only file or folder, such as a JAAS file. Can be repeated.',
    },
    onChange: 'replace',
    isRestored: false,
  }),
  /** With `default`, the servers use the logging configuration of their image. */
  logLevel: row({
    flag: 'log-level',
    ...defineValueKind('Log level', 'debug, info, warn or default', (input) =>
      LOG_LEVELS.find((level) => level === input.toLowerCase()),
    ),
    default: 'default',
    help: {
      tier: 'advanced',
      value: 'debug|info|warn|default',
      summary: 'Log level of the servers. "warn" keeps the INFO lines that zkd reads, such as those of elections.',
      default: 'that of the image',
    },
    onChange: 'replace',
    isRestored: true,
  }),
  restart: row({
    flag: 'restart',
    variable: 'ZKD_CLUSTER_RESTART',
    ...defineValueKind('Restart policy', 'unless-stopped or no', (input) =>
      RESTART_POLICIES.find((policy) => policy === input),
    ),
    default: 'unless-stopped',
    help: { tier: 'advanced', value: 'unless-stopped|no', summary: 'Restart policy of the containers.' },
    onChange: 'replace',
    isRestored: true,
  }),
  growable: row({
    flag: 'growable',
    variable: 'ZKD_GROWABLE',
    ...booleanValue('Growable'),
    default: false,
    help: { tier: 'advanced', summary: 'Prepare a single member so that others can join later without a restart.' },
    onChange: 'refuse',
    isRestored: true,
  }),
  ephemeral: row({
    flag: 'ephemeral',
    variable: 'ZKD_CLUSTER_EPHEMERAL',
    ...booleanValue('Ephemeral'),
    default: false,
    help: { tier: 'common', summary: 'Use anonymous volumes, so that the data is removed with the containers.' },
    onChange: 'refuse',
    isRestored: false,
  }),
  /** Whether each member runs on a separate host of the swarm that the engine manages. */
  swarm: row({
    flag: 'swarm',
    variable: 'ZKD_SWARM',
    ...booleanValue('Swarm'),
    default: false,
    help: {
      tier: 'advanced',
      summary: 'Run each member on a different host of the Docker Swarm that the engine manages.',
    },
    onChange: 'refuse',
    isRestored: false,
  }),
  /**
   * A node label of the swarm. A new member is placed on a host whose value of this label is shared by the fewest
   * members.
   */
  spread: row<string | null>({
    flag: 'spread',
    variable: 'ZKD_SPREAD',
    ...patternValue('Spread', 'the name of a node label, such as zone', /^[A-Za-z0-9][\w./-]{0,126}$/),
    default: null,
    help: {
      tier: 'advanced',
      value: 'LABEL',
      summary: 'With --swarm, spread new members over the values of this node label, such as zone.',
    },
    onChange: 'store',
    isRestored: false,
  }),
  /** Whether members and clients use mutual TLS. */
  secure: row({
    flag: 'secure',
    variable: 'ZKD_SECURE',
    ...booleanValue('Secure'),
    default: false,
    help: {
      tier: 'common',
      summary: 'Require mutual TLS from members and clients. Also converts an existing ensemble.',
    },
    onChange: 'planned',
    isRestored: true,
  }),
  /** Additional names for the members' certificates. */
  tlsName: row({
    flag: 'tls-name',
    variable: 'ZKD_TLS_NAME',
    ...HOST_NAMES,
    isRepeated: true,
    default: [],
    help: {
      tier: 'advanced',
      value: 'NAME',
      summary: 'With --secure, another host name or address for the certificates of the members. Can be repeated.',
    },
    onChange: 'replace',
    isRestored: false,
  }),
};

/** All settings of an ensemble. `null` means the default of the engine or image. */
export type Settings = { readonly [K in keyof typeof ROWS]: ReturnType<(typeof ROWS)[K]['parse']> };

/** The settings that the user specified with a flag, a variable or a file. */
export type ExplicitSettings = Partial<Settings>;

export const SETTINGS: { readonly [K in keyof Settings]: Setting<Settings[K]> } = ROWS;
export const SETTING_KEYS = Object.keys(SETTINGS) as (keyof Settings)[];
export const DEFAULT_SETTINGS = Object.fromEntries(SETTING_KEYS.map((key) => [key, SETTINGS[key].default])) as Settings;

export const settingsByChangePolicy = (onChange: Setting<unknown>['onChange']): (keyof Settings)[] =>
  SETTING_KEYS.filter((key) => SETTINGS[key].onChange === onChange);

/** Returns the key of a setting in `zkd.yaml`. */
export const fileKeyOf = (key: keyof Settings): string =>
  SETTINGS[key].flag.replaceAll(/-(.)/g, (_, letter: string) => letter.toUpperCase());

/** Formats a value the way a user would write it. */
export function formatSetting<K extends keyof Settings>(key: K, value: Settings[K]): string {
  return SETTINGS[key].format?.(value) ?? (typeof value === 'object' ? 'none' : String(value));
}

/**
 * Returns `base` updated with the explicit settings. zoo.cfg settings are merged key by key, and an empty value removes
 * a key.
 */
export function mergeSettings(base: Settings, explicit: ExplicitSettings): Settings {
  const set = Object.entries({ ...base.set, ...explicit.set }).filter(([, value]) => value !== '');
  return { ...base, ...explicit, set: Object.fromEntries(set) };
}

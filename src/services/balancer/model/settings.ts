/**
 * Defines the settings of a balancer and how they are stored. Settings whose change requires a new container are stored
 * in a label, and the others in HAProxy's configuration. Pure.
 */
import { isIP } from 'node:net';
import type { ContainerSummary, Labels } from '../../../engine/index.js';
import { invalidValue, ZkdError } from '../../../errors.js';
import { parseIdentity, type RegistryIdentity } from '../../registry/index.js';
import { parseStoredObject } from '../../../runtime/stored-format.js';
import { isCertificateSummary, type CertificateSummary } from './certificate.js';
import { isCustomLineList, type CustomLine } from './custom-lines.js';
import { LABEL, PROJECT_SCHEMA, ROLE, SCHEMA } from './names.js';

export const MODES = ['http', 'tcp'] as const;
export type Mode = (typeof MODES)[number];

/** The host address and port on which a balancer is published. */
export interface Publication {
  readonly address: string;
  readonly port: number;
}

/** The value of `--publish`. With `auto`, zkd chooses the port. */
export interface DesiredPublication {
  readonly address: string;
  readonly port: number | 'auto';
}

/** The registry from which a balancer gets its servers. */
export interface FollowedRegistry {
  /** The id of the registry, which is stored in one of its znodes. */
  readonly id: string;
  /** The ensemble's name on the engine when the balancer was created; null if only the connection string is known. */
  readonly cluster: string | null;
  /** The connection string, without credentials; null if the ensemble was selected by its name. */
  readonly connect: string | null;
  /** The name of the remote, by which `lb rm` finds the balancer after the remote has been removed. */
  readonly remote?: string;
  /** The znode whose children are the services. */
  readonly root: string;
}

/** Returns the ensemble or the servers of a registry, for messages. */
export function describeRegistry({ cluster, connect }: FollowedRegistry): string {
  return cluster === null ? (connect ?? 'an unknown ensemble') : `ensemble "${cluster}"`;
}

export const identityOf = ({ id, cluster, connect }: FollowedRegistry): RegistryIdentity => ({
  ...parseIdentity(cluster ?? undefined, connect ?? undefined),
  registryId: id,
});

/** Settings that are fixed for the lifetime of the container. */
export interface CreationSettings {
  readonly service: string;
  readonly registry: FollowedRegistry;
  /** Where the balancer is published; null if it is reachable only from its network. */
  readonly publish: Publication | null;
  readonly network: string;
  /** The image reference as the user has passed it. */
  readonly image: string;
  /** The compose project whose file describes the balancer. */
  readonly project?: string;
}

/** Settings that can change while the balancer runs. */
export interface LiveSettings {
  readonly mode: Mode;
  /** Path of the HTTP health check; null checks only whether a connection can be opened. */
  readonly checkPath: string | null;
  /** The host name in the requests of the health check. */
  readonly checkHost: string;
  /** Accepted status codes, such as `200-399` or `200,401`. */
  readonly checkStatus: string;
  /** How long a server may take to respond to an HTTP request. */
  readonly requestTimeoutMs: number;
  /** Whether the requests of a client go to the same server as long as it is available. */
  readonly sticky: boolean;
  /** Whether servers get the client's address by the PROXY protocol. */
  readonly proxyProtocol: boolean;
  /** The certificate with which HAProxy serves TLS; null for plain HTTP or TCP. */
  readonly certificate: CertificateSummary | null;
  /** The custom lines that the user has added to HAProxy's configuration. */
  readonly furtherLines: readonly CustomLine[];
  /** How long servers are kept if they all disappear from the registry at once. */
  readonly holdMs: number;
  /** The number of servers that HAProxy can have without a reload. It is increased when the service outgrows it. */
  readonly slots: number;
}

export const DEFAULTS: LiveSettings = {
  mode: 'http',
  checkPath: null,
  checkHost: 'zkd',
  checkStatus: '200-399',
  requestTimeoutMs: 600_000,
  sticky: false,
  proxyProtocol: false,
  certificate: null,
  furtherLines: [],
  holdMs: 60_000,
  slots: 16,
};
export const MAX_SLOTS = 4096;
export const DEFAULT_ADDRESS = '127.0.0.1';

/** Parses `PORT`, `ADDRESS:PORT` or `[ADDRESS]:PORT`. PORT may be `auto`. The default address is 127.0.0.1. */
export function parsePublication(input: string): DesiredPublication {
  const [, bracketed, plain, portText = ''] = /^(?:(?:\[([^\]]*)\]|([^:]*)):)?(\d{1,5}|auto)$/.exec(input) ?? [];
  const address = bracketed ?? plain ?? DEFAULT_ADDRESS;
  const port = portText === 'auto' ? portText : Number(portText);
  const isValidPort = port === 'auto' || (port >= 1 && port <= 65_535);
  const isValidAddress = bracketed === undefined ? isIP(address) === 4 : isIP(address) === 6;
  if (!isValidAddress || !isValidPort) {
    throw new ZkdError(
      'usage',
      `Cannot publish ${JSON.stringify(input)}: use PORT (on 127.0.0.1) or ADDRESS:PORT, where PORT is a number or auto`,
    );
  }
  return { address, port };
}

export const formatPublication = ({ address, port }: DesiredPublication): string =>
  isIP(address) === 6 ? `[${address}]:${port}` : `${address}:${port}`;

/**
 * Validates the network of a balancer. Rejects `host`, because HAProxy's port would be open on the host, and the other
 * modes in which a container has no network of its own.
 */
export function parseNetwork(input: string): string {
  if (input !== 'host' && input !== 'none' && !input.startsWith('container:')) return input;
  throw new ZkdError('usage', `A balancer cannot use network "${input}": use the network of the servers`);
}

/** Validates the path of the health check. Accepts only paths that need no escaping in HAProxy's configuration. */
export function parseCheckPath(input: string): string {
  if (/^\/[\w\-./~%!$&*+,;=:@?]*$/.test(input) && input.length <= 1024) return input;
  throw invalidValue('Path', input, 'a URL-encoded path such as /health');
}

export function parseCheckHost(input: string): string {
  if (/^[\w.-]{1,253}(:\d{1,5})?$/.test(input)) return input;
  throw invalidValue('Host name', input, 'a name such as shop.example');
}

const STATUS = '[1-5]\\d\\d(?:-[1-5]\\d\\d)?';
const STATUS_LIST = new RegExp(`^${STATUS}(?:,${STATUS})*$`);

export function parseCheckStatus(input: string): string {
  const isOrdered = (part: string): boolean => {
    const [low = '', high = low] = part.split('-');
    return low <= high;
  };
  if (STATUS_LIST.test(input) && input.split(',').every(isOrdered)) return input;
  throw invalidValue('Status list', input, 'codes and ranges such as 200-299,401');
}

export function balancerLabels(settings: CreationSettings): Labels {
  const schema = settings.project === undefined ? SCHEMA : PROJECT_SCHEMA;
  return { [LABEL.schema]: schema, [LABEL.role]: ROLE, [LABEL.balancer]: JSON.stringify(settings) };
}

/**
 * Reads the creation settings from a container's labels, including unknown settings that a newer zkd has written.
 * Returns undefined if the container is not a balancer, or has another format version.
 */
export function readCreationSettings({ labels }: Pick<ContainerSummary, 'labels'>): CreationSettings | undefined {
  const schema = labels[LABEL.schema];
  if (labels[LABEL.role] !== ROLE || (schema !== SCHEMA && schema !== PROJECT_SCHEMA)) return undefined;
  const value = parseJson(labels[LABEL.balancer] ?? '');
  return isCreationSettings(value) ? value : undefined;
}

function isCreationSettings(value: unknown): value is CreationSettings {
  if (typeof value !== 'object' || value === null) return false;
  const { service, registry, network, image, publish } = value as Partial<CreationSettings>;
  const hasValidPublish =
    publish === null || (typeof publish?.address === 'string' && typeof publish.port === 'number');
  const hasValidRegistry = typeof registry?.id === 'string' && typeof registry.root === 'string';
  return (
    typeof service === 'string' &&
    typeof network === 'string' &&
    typeof image === 'string' &&
    hasValidPublish &&
    hasValidRegistry
  );
}

const SETTINGS_PREFIX = '# zkd ';

/** Formats the comment line of HAProxy's configuration that stores the settings. */
export function liveSettingsLine(settings: LiveSettings): string {
  // "global" lines are stored in a separate field. Earlier releases would drop all custom lines if `furtherLines`
  // contained a "global" line.
  const globalLines = settings.furtherLines.filter(({ section }) => section === 'global');
  const otherLines = settings.furtherLines.filter(({ section }) => section !== 'global');
  const stored = { ...settings, furtherLines: otherLines, ...(globalLines.length > 0 && { globalLines }) };
  return `${SETTINGS_PREFIX}${JSON.stringify(stored)}`;
}

/**
 * Reads the settings stored in a configuration; missing or invalid ones get their defaults. Unknown settings from a
 * newer zkd are kept, so that they are written back.
 */
export function readLiveSettings(configuration: string): LiveSettings {
  const line = configuration.split('\n').find((text) => text.startsWith(SETTINGS_PREFIX)) ?? '';
  const { globalLines, ...stored } = parseStoredObject(line.slice(SETTINGS_PREFIX.length)) ?? {};
  const invalid = Object.entries(VALIDATORS).flatMap(([key, isValid]) => (isValid(stored[key]) ? [] : [key]));
  const valid = Object.fromEntries(Object.entries(stored).filter(([key]) => !invalid.includes(key)));
  const settings: LiveSettings = { ...DEFAULTS, ...valid };
  if (!isCustomLineList(globalLines)) return settings;
  const allLines = [...globalLines, ...settings.furtherLines].sort((a, b) => a.number - b.number);
  return { ...settings, furtherLines: allLines };
}

const isString = (value: unknown): boolean => typeof value === 'string';
const isBoolean = (value: unknown): boolean => typeof value === 'boolean';
const isNumberAtLeast = (value: unknown, min: number): value is number => typeof value === 'number' && value >= min;

const VALIDATORS: { readonly [Key in keyof LiveSettings]: (value: unknown) => boolean } = {
  mode: (value) => MODES.some((mode) => mode === value),
  checkPath: isString,
  checkHost: isString,
  checkStatus: isString,
  requestTimeoutMs: (value) => isNumberAtLeast(value, 1),
  sticky: isBoolean,
  proxyProtocol: isBoolean,
  certificate: isCertificateSummary,
  furtherLines: isCustomLineList,
  holdMs: (value) => isNumberAtLeast(value, 0),
  slots: (value) => isNumberAtLeast(value, 1) && Number.isInteger(value) && value <= MAX_SLOTS,
};

export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text) as unknown;
  } catch {
    return undefined;
  }
}

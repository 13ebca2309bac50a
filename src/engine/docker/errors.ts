/**
 * Translates rejected requests and failed connections of a Docker engine into a ZkdError with a reason. The engine has
 * no error codes, so the reason is derived from the HTTP status and the message. Every message seen so far (Docker
 * 20.10 to 28) has a pattern here. Errors include the engine's message, but never the request's data.
 */
import { ZkdError, messageOf } from '../../errors.js';
import { formatList } from '../../runtime/text/plural.js';
import { cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import type { ExitCodeName } from '../../exit-codes.js';
import type { EngineErrorReason } from '../../reasons.js';
import type { EngineEndpoint } from '../engine.js';
import { suggestEngineStart, suggestPodmanAccess, suggestPortLookup, suggestSocketAccess } from './host-commands.js';
import { findLocalPodman } from './local-podman.js';

/** An error response from the engine. It is internal to the adapter: {@link toZkdError} translates it. */
export class EngineApiError extends Error {
  constructor(
    readonly status: number,
    readonly engineMessage: string,
  ) {
    super(`HTTP ${status}: ${engineMessage}`);
  }
}

/** The operation that failed. */
export interface EngineOperation {
  /** The action as it appears after "Cannot" in an error message, such as `start container "zkd-dev-1"`. */
  readonly action: string;
  readonly endpoint: EngineEndpoint;
  /** Overrides the reason of every error response, unless the disk is full or the engine is unreachable. */
  readonly reason?: EngineErrorReason;
  /** The platform that suggested commands are written for. Default: the current one. */
  readonly platform?: NodeJS.Platform;
}

const EXIT_CODES: Readonly<Record<EngineErrorReason, ExitCodeName>> = {
  unreachable: 'engine-unavailable',
  'permission-denied': 'engine-unavailable',
  'image-unavailable': 'engine-unavailable',
  'no-such-container': 'not-found',
  'no-such-network': 'not-found',
  'no-such-volume': 'not-found',
  'no-such-image': 'not-found',
  'no-such-file': 'not-found',
  'name-taken': 'conflict',
  'port-taken': 'conflict',
  'network-in-use': 'conflict',
  'volume-in-use': 'conflict',
  'network-ambiguous': 'conflict',
  'subnet-taken': 'conflict',
  'not-running': 'conflict',
  running: 'conflict',
  'no-manager': 'refused',
  'swarm-locked': 'refused',
  'on-another-host': 'refused',
  'disk-full': 'failure',
  other: 'failure',
};

/**
 * The reasons for the engine's messages. The first match wins. A full disk comes first, because its message may also
 * contain any other text. "Not found" patterns come late, because they are the least specific.
 */
const MESSAGE_PATTERNS: readonly (readonly [RegExp, EngineErrorReason])[] = [
  // The last pattern appears if the kernel had no space for an overlay's work directory. The kernel continues without
  // that directory, and the engine then fails to find it.
  [/no space left on device|disk quota exceeded|\/overlay2\/[\w-]+\/work\/work: no such file/i, 'disk-full'],
  [
    /port is already allocated|address already in use|port already in use on|ports are not available|only one usage of each socket address/i,
    'port-taken',
  ],
  [/authorization denied by plugin/i, 'permission-denied'],
  [/not a swarm manager/i, 'no-manager'],
  [/swarm is encrypted and needs to be unlocked/i, 'swarm-locked'],
  [/HTTP request to an HTTPS server|swarm does not have a leader|node lost leader status/i, 'unreachable'],
  [/network .{0,500} is ambiguous/i, 'network-ambiguous'],
  [/pool overlaps|non-overlapping|fully subnetted|overlapping IPv[46]|conflicts with network/i, 'subnet-taken'],
  [/has active endpoints|network \S+ is in use by task/i, 'network-in-use'],
  [/volume is in use|volume \S+ is being used by/i, 'volume-in-use'],
  [
    /name .{0,500} is (?:already in use by|in use: container)|name conflicts with an existing object|(?:secret|config) \S+ already exists|network (?:with name .{0,500} already exists|name .{0,500} already used)/i,
    'name-taken',
  ],
  [/cannot remove (?:a |container .{0,500}(?:: container is | as it is ))(?:running|paused|restarting)/i, 'running'],
  [/network .{0,500} not found|network not found|no such network(?! interface)/i, 'no-such-network'],
  [/no such volume/i, 'no-such-volume'],
  // A recent swarm reports why the pull of a missing image has failed.
  [/no such image|manifest unknown|pull access denied|failed to resolve reference/i, 'no-such-image'],
  [
    /no such container|container (?:is|which is dead or) marked for removal|rwlayer of container .{0,500} is unexpectedly nil/i,
    'no-such-container',
  ],
  [/could not find the file|extraction point is not a directory|bind source path does not exist/i, 'no-such-file'],
  [/is not running|is paused|is restarting, wait until|cannot start a paused/i, 'not-running'],
];

/** Translates any error of an operation. A ZkdError is returned unchanged. */
export function toZkdError(error: unknown, operation: EngineOperation): ZkdError {
  if (error instanceof ZkdError) return error;
  if (error instanceof EngineApiError) return fromApiError(error, operation);
  return fromConnectionError(error, operation);
}

/** Whether `error` is an error response from the engine whose message matches the pattern. */
export function isApiError(error: unknown, engineMessage: RegExp): boolean {
  return error instanceof EngineApiError && engineMessage.test(error.engineMessage);
}

/**
 * Whether an update of a container failed because its process is exiting. The engine has not noticed the exit yet, so
 * the update fails and is rolled back. A retry shortly afterwards succeeds. The message depends on how far the exit has
 * progressed: "cannot update a stopped container", "ttrpc: closed", "no such process".
 */
export function isUpdateRace(error: unknown): boolean {
  if (!(error instanceof EngineApiError)) return false;
  const { status, engineMessage } = error;
  if (/cannot update a (?:stopped container|deleted process)|not running/i.test(engineMessage)) return true;
  // Any other failure of the container runtime counts, too, unless it has a known cause such as a full disk.
  return status >= 500 && /cannot update container/i.test(engineMessage) && reasonOf(engineMessage) === 'other';
}

/** Awaits a response, and returns undefined if it is an error whose message matches the pattern. */
export async function ignoreApiError<T>(
  response: Promise<T>,
  engineMessage: RegExp | undefined,
): Promise<T | undefined> {
  try {
    return await response;
  } catch (error) {
    if (engineMessage !== undefined && isApiError(error, engineMessage)) return undefined;
    throw error;
  }
}

/** Returns the reason that corresponds to an error message of the engine. */
export function reasonOf(engineMessage: string): EngineErrorReason {
  return MESSAGE_PATTERNS.find(([text]) => text.test(engineMessage))?.[1] ?? 'other';
}

/**
 * Extracts address and port from the message of a port conflict, if it contains them. Seen: `Bind for 127.0.0.1:2181
 * failed: port is already allocated`, `listen tcp4 127.0.0.1:2181: bind: address already in use`, `failed to bind host
 * port 127.0.0.1:2181/tcp: address already in use`, `Bind for :::2181 failed`.
 */
export function parsePortConflict(engineMessage: string): { address?: string; port?: number } {
  const found = /(?:Bind for|listen tcp[46]?|host port(?: for)?) (\[[0-9a-f:]+\]|::|[0-9.]*):(\d+)/i.exec(
    engineMessage,
  );
  if (found === null) return {};
  const address = (found[1] ?? '').replace(/^\[(.*)\]$/, '$1');
  return { ...(address === '' ? {} : { address }), port: Number(found[2]) };
}

function fromApiError(error: EngineApiError, operation: EngineOperation): ZkdError {
  const { action } = operation;
  const detectedReason = reasonOf(error.engineMessage);
  const isEngineFailure = detectedReason === 'disk-full' || detectedReason === 'unreachable';
  const reason = isEngineFailure ? detectedReason : (operation.reason ?? detectedReason);
  const details: Record<string, unknown> = { reason, engine: error.engineMessage };
  let message = `Cannot ${action}: ${error.engineMessage}`;
  if (reason === 'port-taken') {
    const { address, port } = parsePortConflict(error.engineMessage);
    if (port !== undefined) {
      details['port'] = port;
      const binding = address === undefined ? port : `${address}:${port}`;
      message = `Cannot ${action}: port ${binding} is already in use`;
    }
    if (address !== undefined) details['address'] = address;
  }
  return new ZkdError(EXIT_CODES[reason], withShortIds(message), {
    cause: error,
    details,
    suggestions: suggestFixes(reason, details, operation),
  });
}

/** Shortens ids as `docker ps` does. The error's details keep the full text. */
function withShortIds(text: string): string {
  return text.replace(/\b([0-9a-f]{12})[0-9a-f]{52}\b/g, '$1');
}

function fromConnectionError(error: unknown, operation: EngineOperation): ZkdError {
  const { action, endpoint } = operation;
  const code = errorCode(error);
  const isDenied = code === 'EACCES' || code === 'EPERM';
  const reason: EngineErrorReason = isDenied ? 'permission-denied' : 'unreachable';
  const engine = `the container engine at ${endpoint.url} (${endpoint.source})`;
  const tlsNote = describeImplicitTls(endpoint, code);
  const message = withShortIds(
    isDenied
      ? `Permission denied while connecting to ${engine} to ${action}`
      : `Cannot reach ${engine} to ${action}: ${describeConnectionError(error, code, endpoint)}${tlsNote}`,
  );
  const details = {
    reason,
    endpoint: endpoint.url,
    source: endpoint.source,
    ...(code !== undefined && { errno: code }),
  };
  return new ZkdError(EXIT_CODES[reason], message, {
    cause: error,
    details,
    suggestions: suggestFixes(reason, details, operation),
  });
}

function describeConnectionError(error: unknown, code: string | undefined, { kind }: EngineEndpoint): string {
  if (code === 'ENOENT') return kind === 'ssh' ? 'ssh is not installed' : 'the socket does not exist';
  if (code !== undefined && UNTRUSTED_CERTIFICATE_CODES.includes(code))
    return `its certificate is not trusted (${messageOf(error)})`;
  if (code === 'EPROTO' || code === 'ERR_SSL_WRONG_VERSION_NUMBER') return 'it does not use TLS';
  if (/^ERR_SSL_\w*ALERT/.test(code ?? '')) return `it rejects the client certificate, or requires one (${code})`;
  if (code === 'ECONNREFUSED') return 'nothing is listening there';
  if (code === 'ENOTFOUND' || code === 'EAI_AGAIN') return 'the host name does not resolve';
  if (code === 'ECONNRESET' || code === 'EPIPE') return 'it closed the connection';
  if (error instanceof SyntaxError) return 'the server there is not a container engine';
  return messageOf(error);
}

/** The errors of a TLS connection to an engine without TLS, which by default listens on another port. */
const PLAIN_ENGINE_CODES: readonly unknown[] = ['EPROTO', 'ERR_SSL_WRONG_VERSION_NUMBER', 'ECONNREFUSED', 'ETIMEDOUT'];

/** Returns a note that names the variables that have turned TLS on, if they may have caused the error. */
function describeImplicitTls({ implicitTls }: EngineEndpoint, code: string | undefined): string {
  if (!implicitTls || !PLAIN_ENGINE_CODES.includes(code)) return '';
  const { variables, port } = implicitTls;
  const verb = variables.length === 1 ? 'has' : 'have';
  return ` (${formatList(variables, 'and')} ${verb} turned TLS on, for port ${port})`;
}

function suggestTlsChange({ implicitTls }: EngineEndpoint, code: unknown): string {
  if (implicitTls?.context !== undefined)
    return `If the engine does not use TLS, remove skip-tls-verify from the Docker context "${implicitTls.context}"`;
  if (implicitTls && PLAIN_ENGINE_CODES.includes(code))
    return `If the engine does not use TLS, unset ${formatList(implicitTls.variables, 'and')}`;
  return 'If the engine uses TLS, set DOCKER_TLS_VERIFY=1 and DOCKER_CERT_PATH';
}

/** Node's error codes for a certificate that has an unknown CA, has expired, or was issued for a different host. */
const UNTRUSTED_CERTIFICATE_CODES = [
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'CERT_HAS_EXPIRED',
  'ERR_TLS_CERT_ALTNAME_INVALID',
];

/** Returns the `code` of a system error. If several addresses failed, that is the code of the AggregateError. */
function errorCode(error: unknown): string | undefined {
  if (typeof error !== 'object' || error === null || !('code' in error)) return undefined;
  return typeof error.code === 'string' ? error.code : undefined;
}

/** Returns ssh(1) arguments such as `-p 2222 user@host`. ssh does not accept a URL that contains the socket's path. */
function sshLogin(url: string): string[] {
  const [, login = '', port] = /^ssh:\/\/([^/]*?)(?::(\d+))?(?:\/.*)?$/.exec(url) ?? [];
  return port === undefined ? [login] : ['-p', port, login];
}

function suggestStart(endpoint: EngineEndpoint, platform: NodeJS.Platform): Suggestion[] {
  const start = suggestEngineStart(endpoint.url, platform);
  // A user who cannot see podman's socket ends up with the default one.
  if (endpoint.source !== 'default socket') return [start];
  return suggestForPodman(endpoint, platform) ?? [start];
}

/** Returns how to get access to podman, if that is the engine and a step remains. */
function suggestForPodman(endpoint: EngineEndpoint, platform: NodeJS.Platform): Suggestion[] | undefined {
  const podman = platform === 'linux' ? findLocalPodman(endpoint) : undefined;
  const steps = podman ? suggestPodmanAccess(podman) : [];
  return steps.length > 0 ? steps : undefined;
}

function suggestFixes(
  reason: EngineErrorReason,
  details: Readonly<Record<string, unknown>>,
  { endpoint, platform = process.platform }: EngineOperation,
): Suggestion[] {
  switch (reason) {
    case 'unreachable':
      if (endpoint.kind === 'unix')
        return [
          ...suggestStart(endpoint, platform),
          cmd`docker context ls`,
          'Select another engine with --docker-host or --context',
        ];
      if (endpoint.kind === 'ssh')
        return [
          cmd`ssh ${sshLogin(endpoint.url)} docker version`,
          'Select another engine with --docker-host or --context',
        ];
      return [suggestTlsChange(endpoint, details['errno']), 'Select another engine with --docker-host or --context'];
    case 'permission-denied':
      // The engine has responded, so the user already has access to its socket.
      if ('engine' in details) return ["Ask the engine's administrator which requests its authorization plugin allows"];
      if (endpoint.kind !== 'unix') return [cmd`docker context ls`];
      return suggestForPodman(endpoint, platform) ?? suggestSocketAccess(platform);
    case 'port-taken':
      return typeof details['port'] === 'number'
        ? [cmd`docker ps --filter publish=${details['port']}`, suggestPortLookup(details['port'], platform)]
        : [];
    case 'subnet-taken':
      return [cmd`docker network ls`];
    case 'disk-full':
      return [cmd`docker system df`];
    default:
      return [];
  }
}

/**
 * Selects the engine from a flag, a variable, the docker context or the default socket, in that order
 * (docs/installation.md). The environment, the home directory and the files are injected, and no connection is opened.
 * The metadata of `docker context` is read in the format that docker/cli 20.10-28 writes (cli/context/store).
 */
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { ZkdError } from '../errors.js';
import { cmd } from '../runtime/text/suggestion.js';
import { completeUrl, DEFAULT_SOCKET, WINDOWS_PIPE } from './complete-url.js';
import { dockerConfigDir, getEntry, getField, readDockerConfig, readJson, type Machine } from './docker-config.js';
import type { EngineEndpoint } from './engine.js';

/** The options of the command line. */
export interface EndpointOptions {
  /** `--docker-host URL`; overrides everything else. */
  readonly dockerHost?: string;
  /** `--context NAME`; overrides every variable. */
  readonly context?: string;
  /** The environment variable that set the option, if the flag was not used. Errors mention it. */
  readonly source?: string;
  /** The timeout for requests to swarm managers. It can only lower the default. */
  readonly managerTimeoutMs?: number;
}

/** TLS options for a tcp engine: paths of existing PEM files, and whether to verify the engine's certificate. */
export interface TlsMaterial {
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly verify: boolean;
}

/** How an adapter connects. */
export type EngineTransport =
  | { readonly kind: 'unix'; readonly socketPath: string }
  | {
      readonly kind: 'tcp';
      readonly host: string;
      readonly port: number;
      readonly tls?: TlsMaterial;
      /** The start of each request's path, for an engine behind a reverse proxy. */
      readonly basePath?: string;
    }
  | {
      readonly kind: 'ssh';
      readonly host: string;
      readonly port?: number;
      readonly user?: string;
      readonly socketPath?: string;
    };

/** The selected engine: its public description, and how to connect. */
export interface EngineConnection {
  readonly endpoint: EngineEndpoint;
  readonly transport: EngineTransport;
}

const PODMAN_SOCKET = '/run/podman/podman.sock';
/** Each of these turns TLS on. A certificate path alone does so in Docker's Go client, but not in its CLI. */
const TLS_VARIABLES = ['DOCKER_TLS_VERIFY', 'DOCKER_TLS', 'DOCKER_CERT_PATH'];
/** DOCKER_TLS describes the engine of DOCKER_HOST, so it does not apply to zkd's own flags, variables and remotes. */
const TLS_VARIABLES_OF_OPTIONS = TLS_VARIABLES.filter((name) => name !== 'DOCKER_TLS');

/**
 * Selects the engine. Throws a ZkdError `usage` for an unknown context, an unreadable docker configuration or a
 * malformed URL.
 */
export function resolveEndpoint(options: EndpointOptions, machine: Machine): EngineConnection {
  const { env } = machine;
  const { dockerHost, context, source } = options;
  if (dockerHost !== undefined)
    return fromHost(dockerHost, source ?? '--docker-host', TLS_VARIABLES_OF_OPTIONS, machine);
  if (context !== undefined)
    return fromContext(context, `context "${context}"${source === undefined ? '' : ` (${source})`}`, machine);
  if (env['DOCKER_HOST'])
    return fromHost(env['DOCKER_HOST'].trim() || 'unix://', 'DOCKER_HOST', TLS_VARIABLES, machine);
  if (env['DOCKER_CONTEXT'])
    return fromContext(env['DOCKER_CONTEXT'], `context "${env['DOCKER_CONTEXT']}" (DOCKER_CONTEXT)`, machine);
  const current = currentContext(machine);
  if (current === undefined) return fromDefaultSocket(machine);
  const { endpoint, transport } = fromContext(current, `context "${current}"`, machine);
  return { endpoint: endpoint.kind === 'unix' ? endpoint : { ...endpoint, currentContext: current }, transport };
}

function fromDefaultSocket(machine: Machine): EngineConnection {
  const { env, home, platform = process.platform } = machine;
  if (platform === 'win32') return unixConnection(WINDOWS_PIPE, 'default pipe', `npipe://${WINDOWS_PIPE}`);
  const rootless = [
    ...(env['XDG_RUNTIME_DIR'] ? [join(env['XDG_RUNTIME_DIR'], 'docker.sock')] : []),
    join(home, '.docker/run/docker.sock'),
  ];
  if (!machine.exists(DEFAULT_SOCKET)) {
    const found = rootless.find((path) => machine.exists(path));
    if (found !== undefined) return unixConnection(found, 'rootless socket');
    if (machine.exists(PODMAN_SOCKET)) return unixConnection(PODMAN_SOCKET, 'podman socket');
    const colima = join(home, '.colima/default/docker.sock');
    if (machine.exists(colima)) return unixConnection(colima, 'colima socket');
  }
  return unixConnection(DEFAULT_SOCKET, 'default socket');
}

function fromContext(name: string, source: string, machine: Machine): EngineConnection {
  if (name === 'default') return fromDefaultSocket(machine);
  const id = createHash('sha256').update(name).digest('hex');
  const contexts = join(dockerConfigDir(machine), 'contexts');
  const meta = readJson(join(contexts, 'meta', id, 'meta.json'), machine);
  if (meta === undefined) throw unknownContextError(name, contexts, machine);
  // A watchdog runs in another folder, where it would not find this context and could select a different engine.
  if (machine.home === '' && !machine.env['DOCKER_CONFIG'])
    throw new ZkdError('usage', `Docker context "${name}" is in the working folder, and this user has no home folder`, {
      suggestions: ['Set DOCKER_CONFIG=.docker to use this context'],
    });
  const docker = getEntry(getField(meta, 'Endpoints'), 'docker');
  const host = getField(docker, 'Host');
  if (typeof host !== 'string' || host === '') return fromDefaultSocket(machine);
  const folder = join(contexts, 'tls', id, 'docker');
  const verify = getField(docker, 'SkipTLSVerify') !== true;
  const files = pemFiles(folder, machine);
  if (Object.keys(files).length > 0) return fromUrl(host, source, { ...files, verify });
  if (verify) return fromUrl(host, source, undefined);
  return withImplicitTls(fromUrl(host, source, { verify }), { variables: ['skip-tls-verify'], context: name });
}

function unknownContextError(name: string, contexts: string, machine: Machine): ZkdError {
  const known = machine
    .list(join(contexts, 'meta'))
    .map((id) => getField(readJson(join(contexts, 'meta', id, 'meta.json'), machine), 'Name'))
    .filter((known): known is string => typeof known === 'string');
  const names = ['default', ...known.sort()];
  return new ZkdError('usage', `Docker context "${name}" does not exist. Available contexts: ${names.join(', ')}`, {
    suggestions: [cmd`docker context ls`],
    details: { context: name, known: names },
  });
}

function currentContext(machine: Machine): string | undefined {
  const current = getField(readDockerConfig(machine), 'currentContext');
  return typeof current === 'string' && current !== '' ? current : undefined;
}

/** Selects the engine of a URL from a flag or a variable, with the TLS settings of the environment. */
function fromHost(text: string, source: string, tlsVariables: readonly string[], machine: Machine): EngineConnection {
  const url = completeUrl(text.trim(), machine.workingFolder);
  const isTcp = url.startsWith('tcp:');
  // DOCKER_TLS must not turn off the verification that an https URL has by default.
  const candidates = tlsVariables.filter((name) => isTcp || name !== 'DOCKER_TLS');
  const variables = candidates.filter((name) => machine.env[name]);
  if (variables.length === 0) return fromUrl(url, source, undefined);
  return withImplicitTls(fromUrl(url, source, tlsOfEnvironment(machine)), { variables });
}

/** Records the settings that have turned TLS on for a `tcp:` URL. */
function withImplicitTls(
  { endpoint, transport }: EngineConnection,
  cause: Omit<NonNullable<EngineEndpoint['implicitTls']>, 'port'>,
): EngineConnection {
  if (!endpoint.url.startsWith('tcp:') || transport.kind !== 'tcp') return { endpoint, transport };
  return { endpoint: { ...endpoint, implicitTls: { ...cause, port: transport.port } }, transport };
}

function tlsOfEnvironment(machine: Machine): TlsMaterial {
  const { env } = machine;
  const files = pemFiles(env['DOCKER_CERT_PATH'] || dockerConfigDir(machine), machine);
  return { ...files, verify: Boolean(env['DOCKER_TLS_VERIFY']) };
}

function pemFiles(folder: string, machine: Machine): Omit<TlsMaterial, 'verify'> {
  const candidates = (['ca', 'cert', 'key'] as const).map((name) => [name, join(folder, `${name}.pem`)] as const);
  return Object.fromEntries(candidates.filter(([, path]) => machine.exists(path)));
}

function fromUrl(text: string, source: string, tls: TlsMaterial | undefined): EngineConnection {
  const path = /^(?:unix|npipe):\/\/(.*)$/.exec(text)?.[1];
  if (path !== undefined) {
    if (!path.startsWith('/')) throw invalidUrlError(source, 'the socket path is not absolute');
    return unixConnection(path, source, text);
  }
  const address = parseRemoteUrl(text, source);
  const remoteHost = remoteHostOf(address.host);
  const transport = address.scheme === 'ssh' ? toSshTransport(address, source) : toTcpTransport(address, source, tls);
  return { endpoint: { kind: transport.kind, url: text, remoteHost, source }, transport };
}

interface RemoteAddress {
  readonly scheme: string;
  readonly host: string;
  readonly port: number | undefined;
  /** The same URL with the scheme `http`. */
  readonly url: URL;
}

function parseRemoteUrl(text: string, source: string): RemoteAddress {
  // Parse the URL as `http:`, because the parser validates the host and port of `tcp:` and `ssh:` URLs too loosely.
  const httpText = text.replace(/^[a-z]+:/, 'http:');
  if (!/^(?:tcp|http|https|ssh):\/\//.test(text) || !URL.canParse(text) || !URL.canParse(httpText))
    throw invalidUrlError(source, 'it is malformed or has an unsupported scheme');
  const url = new URL(httpText);
  if (url.password !== '') throw invalidUrlError(source, 'it must not contain a password');
  if (url.search !== '' || url.hash !== '') throw invalidUrlError(source, 'it must not have a query or a fragment');
  const scheme = text.slice(0, text.indexOf(':'));
  const host = url.hostname.replace(/^\[(.*)\]$/, '$1');
  // The port is read from the text, because the parser drops port 80.
  const portText = /^[^/]*:(\d+)(?:\/|$)/.exec(text.slice(text.indexOf('//') + 2))?.[1];
  return { scheme, host, port: portText === undefined ? undefined : Number(portText), url };
}

function toSshTransport({ host, port, url }: RemoteAddress, source: string): EngineTransport {
  const user = decodeURIComponent(url.username);
  // ssh(1) would interpret a leading dash as an option.
  if (host.startsWith('-') || user.startsWith('-'))
    throw invalidUrlError(source, 'the host and the user must not start with a dash');
  const socketPath = url.pathname === '/' ? undefined : url.pathname;
  return { kind: 'ssh', host, ...(port && { port }), ...(user && { user }), ...(socketPath && { socketPath }) };
}

function toTcpTransport(
  { scheme, host, port, url }: RemoteAddress,
  source: string,
  configuredTls: TlsMaterial | undefined,
): EngineTransport {
  if (url.username !== '') throw invalidUrlError(source, 'it must not contain a user name');
  const basePath = url.pathname.replace(/\/$/, '');
  const defaultTls = scheme === 'https' ? { verify: true } : undefined;
  const tls = scheme === 'http' ? undefined : (configuredTls ?? defaultTls);
  const defaultPort = tls === undefined ? 2375 : 2376;
  return { kind: 'tcp', host, port: port ?? defaultPort, ...(tls && { tls }), ...(basePath && { basePath }) };
}

function unixConnection(socketPath: string, source: string, url = `unix://${socketPath}`): EngineConnection {
  return { endpoint: { kind: 'unix', url, remoteHost: null, source }, transport: { kind: 'unix', socketPath } };
}

/** Returns the host, or null if it is this machine. */
export function remoteHostOf(host: string): string | null {
  return host === 'localhost' || host === '::1' || /^127(\.\d+){3}$/.test(host) ? null : host;
}

/** Returns the error for an invalid engine URL. The message omits the URL, because it may contain a password. */
function invalidUrlError(source: string, problem: string): ZkdError {
  return new ZkdError('usage', `The engine URL (${source}) is not valid: ${problem}`, {
    suggestions: [
      `Use unix:///var/run/docker.sock, tcp://host:2376 or ssh://user@host (also: http, https, npipe)`,
      cmd`docker context ls`,
    ],
    details: { source },
  });
}

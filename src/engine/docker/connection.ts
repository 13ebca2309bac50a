/**
 * Creates connections to a Docker engine: an HTTP agent for the transport, and the matching options for dockerode's
 * HTTP layer, the modem. Nothing is opened before the first request. The agent owns all connections, so destroying the
 * agent closes them.
 */
import { readFileSync } from 'node:fs';
import { Agent as HttpAgent } from 'node:http';
import { Agent as HttpsAgent } from 'node:https';
import type { ClientRequest, RequestOptions } from 'node:http';
import type { Socket } from 'node:net';
import { inspect } from 'node:util';
import { ZkdError, messageOf } from '../../errors.js';
import { SshAgent } from './ssh.js';
import type { EngineTransport, TlsMaterial } from '../endpoint.js';

/** An agent, and the options for dockerode's constructor. */
export interface DockerConnection {
  readonly agent: HttpAgent;
  readonly options: Readonly<Record<string, unknown>>;
  /** The timeout for the first response. */
  readonly pingTimeoutMs: number;
  /** The start of each request's path. */
  readonly basePath?: string;
}

/** Without this limit, an engine behind a firewall that drops packets would block a command for minutes. */
const CONNECT_TIMEOUT_MS = 15_000;
/**
 * The timeout for the first response, by transport. Without it, a frozen engine that accepts connections but never
 * responds would block a command forever. ssh gets more time because a login may pass through other hosts. A local
 * socket gets the most, because connecting to it may first start the engine.
 */
const PING_TIMEOUT_MS = { unix: 60_000, tcp: 15_000, ssh: 30_000 } as const;

/**
 * How long an unused connection to a local socket stays open. It is short, so that the engine never closes a connection
 * just as zkd reuses it. It does not limit a request.
 */
const IDLE_TIMEOUT_MS = 1000;

/**
 * All options that the modem would otherwise read from the environment. The endpoint is already chosen, and variables
 * must not change it.
 */
const ENVIRONMENT_OVERRIDES = {
  host: undefined,
  port: undefined,
  socketPath: undefined,
  username: undefined,
  ca: undefined,
  cert: undefined,
  key: undefined,
};

/** Keeps Node from computing a TLS server name for each plain HTTP request, which takes 5 ms the first time. */
const NO_TLS_OPTIONS: object = { servername: '' };

/**
 * The modem calls the deprecated `url.parse` unless it has a socket path, and Node would print a warning. So a remote
 * engine gets this path, which `withAddress` replaces.
 */
const PLACEHOLDER_SOCKET = 'remote-engine';

/** An agent's method that Node calls for each request, but that its types do not declare. */
interface RequestQueue {
  addRequest: (request: ClientRequest, options: RequestOptions) => void;
}

/** Prepares a connection. Throws a ZkdError if a TLS file is unreadable. */
export function createDockerConnection(transport: EngineTransport): DockerConnection {
  const common = { ...ENVIRONMENT_OVERRIDES, pathPrefix: '/', timeout: undefined, protocol: 'http' };
  switch (transport.kind) {
    case 'unix': {
      const agent = adaptForModem(new HttpAgent({ keepAlive: true, timeout: IDLE_TIMEOUT_MS, ...NO_TLS_OPTIONS }));
      return {
        agent,
        options: { ...common, agent, socketPath: transport.socketPath },
        pingTimeoutMs: PING_TIMEOUT_MS.unix,
      };
    }
    case 'tcp': {
      const { host, port, tls, basePath } = transport;
      const baseAgent =
        tls === undefined
          ? new HttpAgent({ keepAlive: true, ...NO_TLS_OPTIONS })
          : new HttpsAgent({ keepAlive: true, ...tlsOptions(tls) });
      const protocol = tls === undefined ? 'http' : 'https';
      const agent = withConnectTimeout(withAddress(adaptForModem(baseAgent), protocol, host, port));
      return {
        agent,
        options: { ...common, agent, socketPath: PLACEHOLDER_SOCKET, protocol },
        pingTimeoutMs: PING_TIMEOUT_MS.tcp,
        basePath,
      };
    }
    case 'ssh': {
      const agent = withAddress(adaptForModem(new SshAgent(transport)), 'http', 'docker', 80);
      return {
        agent,
        options: { ...common, agent, socketPath: PLACEHOLDER_SOCKET },
        pingTimeoutMs: PING_TIMEOUT_MS.ssh,
      };
    }
  }
}

function tlsOptions({ ca, cert, key, verify }: TlsMaterial): {
  ca?: Buffer;
  cert?: Buffer;
  key?: Buffer;
  rejectUnauthorized: boolean;
} {
  const read = (path: string): Buffer => {
    try {
      return readFileSync(path);
    } catch (error) {
      const details = { reason: 'permission-denied' as const, path };
      throw new ZkdError('engine-unavailable', `Cannot read the engine's TLS file ${path}: ${messageOf(error)}`, {
        cause: error,
        details,
      });
    }
  };
  return {
    ...(ca && { ca: read(ca) }),
    ...(cert && { cert: read(cert) }),
    ...(key && { key: read(key) }),
    rejectUnauthorized: verify,
  };
}

/** Sends every request to this address. Node takes the server name for TLS from the header `Host`. */
function withAddress<A extends HttpAgent>(agent: A, protocol: string, host: string, port: number): A {
  const url = new URL(`${protocol}://${host.includes(':') ? `[${host}]` : host}:${port}`);
  const queue = agent as unknown as RequestQueue;
  const add = queue.addRequest.bind(agent);
  queue.addRequest = (request, options) => {
    request.setHeader('Host', url.host);
    add(request, { ...options, socketPath: undefined, host, port });
  };
  return agent;
}

/** Adds a timeout for connecting. The modem's own connection timeout would also abort slow requests, such as a stop. */
function withConnectTimeout<A extends HttpAgent>(agent: A): A {
  const connecting = agent as unknown as { createConnection: (...args: unknown[]) => Socket };
  const connect = connecting.createConnection.bind(agent);
  connecting.createConnection = (...args) => {
    const socket = connect(...args);
    const timer = setTimeout(() => {
      socket.destroy(
        Object.assign(new Error(`no response within ${CONNECT_TIMEOUT_MS / 1000} s`), { code: 'ETIMEDOUT' }),
      );
    }, CONNECT_TIMEOUT_MS);
    for (const event of ['connect', 'close']) socket.once(event, () => clearTimeout(timer));
    return socket;
  };
  return agent;
}

/**
 * Works around two problems of the modem. First, the modem follows redirects with a request that has no error listener,
 * so a failure would crash the process. Engines send no redirects, but a proxy may, so the location header is removed.
 */
function adaptForModem<A extends HttpAgent>(agent: A): A {
  const queue = agent as unknown as RequestQueue;
  const add = queue.addRequest.bind(agent);
  queue.addRequest = (request, options) => {
    request.prependOnceListener('response', (response) => delete response.headers.location);
    add(request, options);
  };
  // Second, the modem formats all its options for an unused debug line, including the agent with every open socket.
  // That would take 20 ms per request.
  Object.defineProperty(agent, inspect.custom, { value: () => 'Agent' });
  return agent;
}

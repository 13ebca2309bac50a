/** A tunnel to servers that this machine cannot reach. It tracks its connections, so that none outlives the command. */
import type { Duplex } from 'node:stream';
import type { ContainerServer } from '../../containers/index.js';
import { findPodOfHost } from '../../kubernetes/index.js';
import { waitAtMost } from '../../../runtime/async/wait-at-most.js';
import type { ServerAddress, Tunnel } from '../../../zookeeper/index.js';
import type { Carrier, Channel } from './carrier.js';
import { CommandCarrier } from './command-carrier.js';
import { DockerCarrier } from './docker-carrier.js';
import { tunnelError } from './failures.js';
import { KubeCarrier } from './kube-carrier.js';
import { checkHost, type Route } from './route.js';
import { SshCarrier } from './ssh-carrier.js';
import { TunnelSocket } from './tunnel-socket.js';

export interface TunnelOptions {
  readonly env: NodeJS.ProcessEnv;
  /** Whether ssh may prompt on the terminal at the first login. */
  readonly canPrompt: boolean;
  /** The command's `--timeout`. It raises each limit of ssh that is lower. */
  readonly timeoutMs?: number;
}

/** How long the last requests, such as the one that closes a session, may take to get through. */
const FLUSH_TIMEOUT_MS = 1500;

function createCarrier(route: Route, { env, canPrompt, timeoutMs = 0 }: TunnelOptions): Carrier {
  if (route.kind === 'kube') return new KubeCarrier(route);
  if (route.kind === 'docker') return new DockerCarrier(route);
  return route.kind === 'ssh' ? new SshCarrier(route, env, canPrompt, timeoutMs) : new CommandCarrier(route, env);
}

export class ProgramTunnel implements Tunnel {
  readonly #carrier: Carrier;
  readonly #sockets = new Set<TunnelSocket>();
  #isClosed = false;

  constructor(
    private readonly route: Route,
    options: TunnelOptions,
  ) {
    this.#carrier = createCarrier(route, options);
  }

  get cutoffMs(): number | undefined {
    return this.#carrier.cutoffMs;
  }

  get leadsTo(): Tunnel['leadsTo'] {
    if (this.route.kind === 'docker') return 'containers';
    return this.route.kind === 'kube' ? 'pods' : undefined;
  }

  aliasesOf(host: string): readonly string[] | undefined {
    return this.#findContainer(host)?.hostNames;
  }

  hasDefaultWhitelist(host: string): boolean {
    return this.#findContainer(host)?.hasDefaultWhitelist === true;
  }

  #findContainer(host: string): ContainerServer | undefined {
    if (this.route.kind !== 'docker') return undefined;
    return this.route.found.servers.find(({ container }) => container.name === host);
  }

  isOwnHost(host: string): boolean {
    // In a compose project, a name without a domain is that of a service.
    if (this.route.kind === 'docker') return this.route.found.kind === 'project' && /^[\w-]+$/.test(host);
    return this.route.kind === 'kube' && findPodOfHost(this.route.workload, host) !== undefined;
  }

  get portGuess(): Tunnel['portGuess'] {
    return this.route.kind === 'kube' ? this.route.workload.portGuess : undefined;
  }

  certificateNameOf(host: string): string | undefined {
    return this.route.kind === 'kube' ? findPodOfHost(this.route.workload, host)?.dnsName : this.aliasesOf(host)?.[0];
  }

  get setupMs(): number {
    return this.#carrier.setupMs;
  }

  /** Logs in, if that is needed. Call it before any time limit starts, because it may prompt the user. */
  prepare(): Promise<void> {
    return this.#carrier.prepare();
  }

  connect(server: ServerAddress): Duplex {
    const socket = new TunnelSocket(this.#openChannel(server));
    this.#sockets.add(socket);
    return socket.once('close', () => this.#sockets.delete(socket));
  }

  async #openChannel(server: ServerAddress): Promise<Channel> {
    if (this.#isClosed) throw tunnelError(this.route, 'it has been closed');
    checkHost(server.host);
    return this.#carrier.openChannel(server);
  }

  /** Closes all connections, and ends the programs that carry them. */
  async close(): Promise<void> {
    this.#isClosed = true;
    const ending = [...this.#sockets].filter(({ writableEnded }) => writableEnded);
    const closings = ending.map((socket) => new Promise((resolve) => socket.once('close', resolve)));
    await waitAtMost(FLUSH_TIMEOUT_MS, Promise.all(closings));
    for (const socket of this.#sockets) socket.destroy();
    await this.#carrier.close();
  }
}

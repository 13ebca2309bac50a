/**
 * The way into one container: its published port, or else a relay for each connection. The container is looked up by
 * its name each time, so that a command follows one that compose has recreated.
 */
import { createConnection } from 'node:net';
import type { Duplex } from 'node:stream';
import { describeState, type ContainerDetails } from '../../../engine/index.js';
import { pause } from '../../../runtime/async/pause.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import { ServerDownError, type ServerAddress } from '../../../zookeeper/index.js';
import { readServer, type ContainerServer } from '../../containers/index.js';
import type { Channel } from './carrier.js';
import { openRelay, RelayError } from './exec-relay.js';
import { tunnelError } from './failures.js';
import { findPublishedAddress, isSameServer } from './published-port.js';
import { OWN_HOSTS } from './relay.js';
import type { DockerRoute } from './route.js';
import { TunnelSocket } from './tunnel-socket.js';

/** How to reach the server during one run of its container. */
interface Path {
  readonly server: ContainerServer;
  readonly published: ServerAddress | undefined;
}

/** How long the engine may take to start a relay. */
export const RELAY_SETUP_MS = 3000;
/** A server that cannot be reached may still be writing its configuration, which is read again after this time. */
const REREAD_INTERVAL_MS = 2000;
const EXIT_NOTICE_MS = 500;

const runOf = ({ id, startedAt }: ContainerDetails): string => `${id} ${startedAt}`;
const toChannel = (stream: Duplex): Channel => ({ stream, explainEnd: async (error) => error });

export class ContainerEntrance {
  #known: { readonly run: string; readonly path: Promise<Path>; readonly readAt: number } | undefined;
  #hasFailed = false;

  constructor(
    private readonly route: DockerRoute,
    private readonly discovered: ContainerServer,
  ) {}

  /** Opens a connection to a port of this container. The client port that was discovered stands for the current one. */
  async openChannel(port: number): Promise<Channel> {
    if (port !== this.discovered.port) return this.openChannelTo(port, OWN_HOSTS);
    const { server, published } = await this.#findPath(await this.#findRunning());
    this.#hasFailed ||= server.hasNoClientPort === true;
    if (server.hasNoClientPort) throw new ServerDownError('its process has no port that responds like a client port');
    const stream = published ? createConnection({ ...published, noDelay: true }) : await this.#relayTo(server);
    const explainEnd = async (error: Error | undefined): Promise<Error | undefined> => {
      this.#hasFailed ||= error !== undefined;
      if (error instanceof RelayError) return this.#explainRelayError(error, server.container);
      if (!error || !server.isPortGuessed) return error;
      return new ServerDownError(
        `its configuration was not found, and the usual port ${server.port} failed: ${error.message}`,
      );
    };
    return { stream, explainEnd };
  }

  /** Opens a connection from this container to the first of the hosts that accepts it. */
  async openChannelTo(port: number, hosts: readonly string[]): Promise<Channel> {
    const container = await this.#findRunning();
    return {
      stream: await openRelay(this.route.engine, container.id, port, hosts),
      explainEnd: async (error) => (error instanceof RelayError ? this.#explainRelayError(error, container) : error),
    };
  }

  /**
   * Reaches this container from another one, if its own relay has failed. A failure of that way says nothing about the
   * server either, so the first error remains.
   */
  async openDetour(
    failed: Channel,
    port: number,
    neighbors: readonly ContainerEntrance[],
  ): Promise<Channel | undefined> {
    const relayError = failed.stream.errored;
    const [neighbor, ...others] = neighbors;
    if (!(relayError instanceof RelayError) || !neighbor) return undefined;
    const tryNext = (): Promise<Channel | undefined> => this.openDetour(failed, port, others);
    const opening = neighbor.openChannelTo(port, [this.discovered.container.name]);
    const channel = await opening.catch(ignoreError('Another member may be running'));
    if (!channel) return tryNext();
    return {
      stream: channel.stream,
      reopen: async () => (channel.stream.errored ? tryNext() : undefined),
      explainEnd: async (error) => error && failed.explainEnd(relayError),
    };
  }

  /** A relay also fails to start in a container that is exiting, which the engine reports a moment later. */
  async #explainRelayError({ message }: RelayError, container: ContainerDetails): Promise<Error> {
    await pause(EXIT_NOTICE_MS, this.route.request.interruption());
    const current = await this.route.engine.findContainer(container.id);
    const isSameRun = current?.state === 'running' && runOf(current) === runOf(container);
    if (!isSameRun) return new ServerDownError('its container has exited');
    return tunnelError(this.route, `zkd cannot run its relay in ${container.name}: ${message}`, [
      'The relay requires bash and dd. Without them, publish the client port, and pass its address to --connect',
    ]);
  }

  async #findRunning(): Promise<ContainerDetails> {
    const container = await this.route.engine.findContainer(this.discovered.container.name);
    if (!container) throw new ServerDownError('its container does not exist');
    if (container.state !== 'running') throw new ServerDownError(`its container ${describeState(container.state)}`);
    return container;
  }

  #findPath(container: ContainerDetails): Promise<Path> {
    const run = runOf(container);
    const known = this.#known;
    const isDue = this.#hasFailed && performance.now() - (known?.readAt ?? 0) > REREAD_INTERVAL_MS;
    if (known?.run === run && !isDue) return known.path;
    const isAsDiscovered = !known && run === runOf(this.discovered.container);
    const path = this.#readPath(container, isAsDiscovered).catch((error: unknown) => {
      this.#hasFailed = true;
      throw error;
    });
    this.#known = { run, path, readAt: performance.now() };
    this.#hasFailed = false;
    return path;
  }

  async #readPath(container: ContainerDetails, isAsDiscovered: boolean): Promise<Path> {
    const { engine, request, found } = this.route;
    const options = { ...request, port: found.port };
    const server = isAsDiscovered ? this.discovered : await readServer(engine, container, options);
    // A port for TLS does not respond to the plain query that would verify it.
    const published = request.usesTls ? undefined : findPublishedAddress(engine, server);
    if (!published) return { server, published };
    const tunnel = { setupMs: RELAY_SETUP_MS, connect: () => new TunnelSocket(this.#relayTo(server).then(toChannel)) };
    const isVerified = await isSameServer(published, { host: container.name, port: server.port, tunnel });
    return { server, published: isVerified ? published : undefined };
  }

  #relayTo({ container, port, clientHost }: ContainerServer): Promise<Duplex> {
    return openRelay(this.route.engine, container.id, port, clientHost === undefined ? OWN_HOSTS : [clientHost]);
  }
}

/** Carries the connections to the containers that `--docker` selects. Each has its own way in, so any may be down. */
import { hasCode, hasReason, hasSystemCode, messageOf, ZkdError } from '../../../errors.js';
import { ServerDownError, type ServerAddress } from '../../../zookeeper/index.js';
import type { Carrier, Channel } from './carrier.js';
import { ContainerEntrance, RELAY_SETUP_MS } from './container-entrance.js';
import { tunnelError } from './failures.js';
import { RELAY_CUTOFF_MS } from './relay.js';
import type { DockerRoute } from './route.js';

export class DockerCarrier implements Carrier {
  readonly setupMs = RELAY_SETUP_MS;
  readonly cutoffMs = RELAY_CUTOFF_MS;
  readonly #entrances: ReadonlyMap<string, ContainerEntrance>;
  /** The container that was entered last, from which zkd reaches the members that were not selected. */
  #running: ContainerEntrance | undefined;

  constructor(private readonly route: DockerRoute) {
    const { servers } = route.found;
    this.#entrances = new Map(servers.map((server) => [server.container.name, new ContainerEntrance(route, server)]));
  }

  prepare(): Promise<void> {
    return Promise.resolve();
  }

  async openChannel(server: ServerAddress): Promise<Channel> {
    try {
      const channel = await this.#open(server);
      const explainEnd = async (streamError: Error | undefined): Promise<Error | undefined> => {
        const error = await channel.explainEnd(streamError);
        const isMissing = hasSystemCode(error, 'ENOTFOUND') && this.route.found.kind === 'project';
        if (isMissing) return new ServerDownError('the project has no container with this name');
        return error && this.#attributeFailure(error);
      };
      return { ...channel, explainEnd };
    } catch (error) {
      throw this.#attributeFailure(error as Error);
    }
  }

  async #open({ host, port }: ServerAddress): Promise<Channel> {
    const entrance = this.#entrances.get(host);
    if (!entrance) {
      if (!this.#running) throw new Error('it is not one of the containers');
      return this.#running.openChannelTo(port, [host]);
    }
    const channel = await entrance.openChannel(port);
    this.#running = entrance;
    const neighbors = [...this.#entrances.values()].filter((other) => other !== entrance);
    return { ...channel, reopen: () => entrance.openDetour(channel, port, neighbors) };
  }

  /** Without the engine, the state of the servers is unknown. Its other errors are about one container. */
  #attributeFailure(error: Error): Error {
    if (hasCode(error, 'engine-unavailable')) return tunnelError(this.route, messageOf(error));
    if (hasReason(error, 'tunnel-failed')) return error;
    return error instanceof ZkdError ? new ServerDownError(error.message) : error;
  }

  /** Each relay ends with its connection. */
  close(): Promise<void> {
    return Promise.resolve();
  }
}

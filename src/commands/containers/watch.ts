import { string as stringArg } from '@oclif/core/args';
import { rootFlag } from '../../cli/flags/services/registry.js';
import { RegistryCommand } from '../../cli/base/registry-command.js';
import { renderRegistrationEvent } from '../../cli/render/services/registration.js';
import { findSelectedContainer } from '../../cli/shared/named-listing.js';
import type { ContainerSummary } from '../../engine/index.js';
import type { ExitCodeName } from '../../exit-codes.js';
import {
  listRegistrations,
  watchRegistrations,
  type Registration,
  type RegistrationEvent,
  type RegistryQuery,
} from '../../services/registry/index.js';
import type { Streamed } from '../../cli/output/output.js';

export default class ContainersWatch extends RegistryCommand<Streamed> {
  static override exits: readonly ExitCodeName[] = ['zookeeper-unavailable', 'denied'];
  static override summary = 'Print changes to the registry as they happen.';
  static override description = `Prints a line for each change until you press Ctrl-C: "up" for a new instance, "down" for a removed one, and "changed" if a record changes or an instance becomes usable or unusable. The service does not have to exist yet.`;
  static override examples = [
    { description: 'Watch all services', command: '<%= config.bin %> containers watch' },
    {
      description: 'Wait for the next change of one service, in a script',
      command: '<%= config.bin %> containers watch web --json | head -1',
    },
  ];
  static override args = {
    service: stringArg({ description: 'Service or container to watch. [default: all]', ignoreStdin: true }),
  };
  static override flags = { ...rootFlag };

  protected override isStream = true;

  async run(): Promise<Streamed> {
    const { args, flags } = await this.parse(ContainersWatch);
    const signal = this.interruption();
    const query = { root: flags.root, service: args.service };
    const container = await this.#findContainer(query);
    // The agent may still name a service after the container.
    const isWatched = (registration: Registration): boolean =>
      !container || registration.container?.id === container.id || registration.service === args.service;
    const events = watchRegistrations(container ? { root: flags.root } : query, {
      open: this.sessions.openSession,
      signal,
      view: () => this.engineView(),
      onRegistered: (all) => this.output.printInfo(`Watching: ${all.filter(isWatched).length} registered`),
      onConnection: (isConnected) =>
        this.output.printInfo(isConnected ? 'Connected again' : 'The connection was lost; trying to reconnect'),
      onDenied: (denied) => this.output.printWarning(`"${denied}" is not watched: no permission to read it`),
    });
    await this.stream(async () => {
      for await (const event of events) {
        if (isWatched(event.registration) && !(await this.#printEvent(event))) break;
      }
    });
    return {};
  }

  /** Returns the container that the name means. Only the name of a container costs a session. */
  async #findContainer(query: RegistryQuery): Promise<ContainerSummary | undefined> {
    if (query.service === undefined) return undefined;
    const view = this.engineView();
    const container = await findSelectedContainer(
      query.service,
      { view: await view, registrations: [] },
      this.findOwnName,
    );
    if (!container) return undefined;
    const { registrations } = await this.sessions.run((session) => listRegistrations(session, query, view));
    return registrations.length === 0 ? container : undefined;
  }

  /** Prints an event. Returns false if the reader has closed stdout. */
  #printEvent(event: RegistrationEvent): Promise<boolean> {
    const { type, time, registration } = event;
    return this.output.writePart({ type, time, registration }, () =>
      renderRegistrationEvent(event, this.output.style.stdout),
    );
  }
}

import { RegistryCommand } from '../../cli/base/registry-command.js';
import { minCountFlag, timeoutFlag } from '../../cli/flags/common/wait.js';
import { replicasArgument, rootFlag } from '../../cli/flags/services/registry.js';
import { NO_EXPLANATION, readListing, type RegistryListing } from '../../cli/shared/registry-listing.js';
import { InstanceCheck } from '../../cli/shared/usable-instances.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { formatCount } from '../../runtime/text/plural.js';
import {
  labelledService,
  type Explanation,
  type Registration,
  type UnregisteredQuery,
} from '../../services/registry/index.js';
import { findNamedContainer } from '../../services/registry/replicas/index.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';

interface WaitResult {
  /** The address and the port of a worker are null. */
  readonly instances: readonly Pick<Registration, 'service' | 'address' | 'port' | 'id'>[];
}

export default class ContainersWait extends RegistryCommand<WaitResult> {
  static override exits: readonly ExitCodeName[] = ['zookeeper-unavailable', 'timeout', 'partial', 'denied'];
  static override summary = 'Wait until a service has usable instances.';
  static override description = `An instance is usable if it is registered, healthy and not drained, on any engine. Exits with 7 if there are too few after --timeout, and says why.
Unlike "docker wait", this command does not wait for an exit.`;
  static override examples = [
    { description: 'Wait for the first instance', command: '<%= config.bin %> containers wait web' },
    {
      description: 'Wait up to two minutes for three instances',
      command: '<%= config.bin %> containers wait web --min-instances 3 --timeout 2m',
    },
  ];
  static override args = replicasArgument;
  static override flags = {
    'min-instances': minCountFlag('Number of instances', 'Number of usable instances to wait for. [default: 1]'),
    ...timeoutFlag({ default: '60s' }),
    ...rootFlag,
  };

  /** What the latest listing has selected. */
  #selected!: UnregisteredQuery;

  async run(): Promise<WaitResult> {
    const { args, flags } = await this.parse(ContainersWait);
    const { service } = args;
    const minCount = flags['min-instances'] ?? 1;
    const check = new InstanceCheck(
      { service, minCount, tags: [], isWaiting: true, countsWorkers: true },
      {
        read: (session) => this.#read(session, flags.root, service, minCount),
        explain: (session, listing) => this.#explain(session, listing),
        output: this.output,
      },
    );
    const condition = check.toCondition(async (candidates) => candidates.filter(({ usable }) => usable));
    const usable = await this.sessions.waitFor(condition, flags.timeout);
    this.output.print(`${service}: ${formatCount(usable.length, 'usable instance')}`);
    return { instances: usable.map(({ service, address, port, id }) => ({ service, address, port, id })) };
  }

  async #explain(session: ZooKeeperSession, listing: RegistryListing): Promise<Explanation> {
    const isRegisteredContainer = this.#selected.name !== undefined && listing.registrations.length > 0;
    return isRegisteredContainer ? NO_EXPLANATION : this.reportUnregistered(session, listing, this.#selected);
  }

  /** Reads the records of the service. If nothing shows that there is one, the name may be that of a container. */
  async #read(session: ZooKeeperSession, root: string, name: string, minCount: number): Promise<RegistryListing> {
    this.#selected = { root, service: name };
    const listing = await readListing(session, this.#selected, this.engineView(), this.output);
    const { view, registrations } = listing;
    if (!view || registrations.length > 0) return listing;
    const container = findNamedContainer(await this.findOwnName(name), view);
    if (!container || view.containers.some(({ labels }) => labelledService(labels) === name)) return listing;
    // The agent may name a service after its first container, and others may follow.
    if (minCount > 1 && labelledService(container.labels) === undefined) return listing;
    this.#selected = { root, name: container.name };
    const all = await readListing(session, { root }, Promise.resolve(view), this.output);
    return { ...all, registrations: all.registrations.filter((record) => record.container?.id === container.id) };
  }
}

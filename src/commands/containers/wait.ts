import { RegistryCommand } from '../../cli/base/registry-command.js';
import { minCountFlag, timeoutFlag } from '../../cli/flags/common/wait.js';
import { replicasArgument, rootFlag } from '../../cli/flags/services/registry.js';
import { NamedListing } from '../../cli/shared/named-listing.js';
import { InstanceCheck } from '../../cli/shared/usable-instances.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { formatCount } from '../../runtime/text/plural.js';
import type { Registration } from '../../services/registry/index.js';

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

  async run(): Promise<WaitResult> {
    const { args, flags } = await this.parse(ContainersWait);
    const { service } = args;
    const minCount = flags['min-instances'] ?? 1;
    const listing = new NamedListing(
      { root: flags.root, name: service, minCount },
      {
        output: this.output,
        findOwnName: this.findOwnName,
        view: () => this.engineView(),
        explain: (...request) => this.reportUnregistered(...request),
      },
    );
    const check = new InstanceCheck({ service, minCount, tags: [], isWaiting: true, countsWorkers: true }, listing);
    const condition = check.toCondition(async (candidates) => candidates.filter(({ usable }) => usable));
    const usable = await this.sessions.waitFor(condition, flags.timeout);
    this.output.print(`${service}: ${formatCount(usable.length, 'usable instance')}`);
    return { instances: usable.map(({ service, address, port, id }) => ({ service, address, port, id })) };
  }
}

import { boolean, option, string } from '@oclif/core/flags';
import { replicasArgument, rootFlag, tagFilterFlag } from '../../cli/flags/services/registry.js';
import { RegistryCommand } from '../../cli/base/registry-command.js';
import { minCountFlag } from '../../cli/flags/common/wait.js';
import { NamedListing } from '../../cli/shared/named-listing.js';
import { InstanceCheck, toResolvedInstance, type ResolvedInstance } from '../../cli/shared/usable-instances.js';
import { ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import {
  chooseInstance,
  selectUsable,
  STRATEGIES,
  type AddressedRegistration,
  type Registration,
} from '../../services/registry/index.js';
import { formatServer, type ZooKeeperSession } from '../../zookeeper/index.js';

type ResolveResult = ResolvedInstance | { readonly instances: readonly ResolvedInstance[] };

export default class ContainersResolve extends RegistryCommand<ResolveResult> {
  static override exits: readonly ExitCodeName[] = [
    'not-found',
    'zookeeper-unavailable',
    'timeout',
    'partial',
    'denied',
    'refused',
  ];
  static override summary = 'Print the address of an instance of a service.';
  static override description = `Prints HOST:PORT of an instance that is healthy and in service, or exits with 3 if there is none. By default, each call returns the next instance, even across processes and machines. All strategies respect the weights of the instances.
The address is a TCP port, unless the service has only UDP ports or you pass --tag udp.`;
  static override examples = [
    {
      description: 'Send a request to the next instance',
      command: 'curl "http://$(<%= config.bin %> containers resolve web)/"',
    },
    { description: 'Print all instances, one per line', command: '<%= config.bin %> containers resolve web --all' },
    {
      description: 'Wait up to two minutes for two instances',
      command: '<%= config.bin %> containers resolve web --wait --min-instances 2 --timeout 2m',
    },
    {
      description: 'Always choose the same instance for the same user',
      command: '<%= config.bin %> containers resolve web --strategy hash --key alice',
    },
  ];
  static override args = replicasArgument;
  static override flags = {
    all: boolean({ env: 'ZKD_ALL', summary: 'Print every usable instance.' }),
    wait: boolean({
      summary: 'Wait until the service has enough instances. Only an explicit --timeout limits the wait.',
    }),
    'min-instances': minCountFlag(
      'Number of instances',
      'Number of usable instances that the service must have. [default: 1]',
    ),
    ...tagFilterFlag,
    strategy: option({
      options: STRATEGIES,
      env: 'ZKD_STRATEGY',
      default: 'round-robin',
      summary: 'How to choose an instance.',
    })(),
    key: string({ env: 'ZKD_KEY', helpValue: 'TEXT', summary: 'Key for --strategy hash.' }),
    ...rootFlag,
  };

  async run(): Promise<ResolveResult> {
    const { args, flags } = await this.parse(ContainersResolve);
    const { service } = args;
    const { root, strategy, key, tag: tags = [] } = flags;
    if (strategy !== 'hash' && this.invocation.isExplicit('key'))
      throw new ZkdError('usage', '--key requires --strategy hash', { suggestions: ['--strategy hash'] });
    if (strategy === 'hash' && key === undefined) throw new ZkdError('usage', '--strategy hash requires --key');
    const minCount = flags['min-instances'] ?? 1;
    const listing = new NamedListing(
      { root, name: service, minCount },
      {
        output: this.output,
        findOwnName: this.findOwnName,
        view: () => this.engineView(),
        explain: (...request) => this.reportUnregistered(...request),
      },
    );
    const check = new InstanceCheck({ service, minCount, tags, isWaiting: flags.wait }, listing);
    const choose = async (
      candidates: readonly Registration[],
      session: ZooKeeperSession,
    ): Promise<AddressedRegistration[]> => {
      if (flags.all) return selectUsable(candidates);
      if (listing.isContainer) return selectUsable(candidates).slice(0, 1);
      return [await chooseInstance(service, candidates, { strategy, key, tags }, { session, root })];
    };
    const resolveNow = async (session: ZooKeeperSession): Promise<AddressedRegistration[]> => {
      const candidates = await check.run(session);
      if (candidates instanceof ZkdError) throw candidates;
      return choose(candidates, session);
    };
    const timeoutMs = this.invocation.isExplicit('timeout') ? flags.timeout : undefined;
    const found = flags.wait
      ? await this.sessions.waitFor(check.toCondition(choose), timeoutMs)
      : await this.sessions.run(resolveNow);
    this.output.print(found.map(({ address, port }) => formatServer({ host: address, port })));
    const [first] = found;
    return flags.all || !first ? { instances: found.map(toResolvedInstance) } : toResolvedInstance(first);
  }
}

import { string as stringArg } from '@oclif/core/args';
import { boolean, option, string } from '@oclif/core/flags';
import { rootFlag } from '../../cli/flags/services/registry.js';
import { RegistryCommand } from '../../cli/base/registry-command.js';
import { ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { chooseInstance, STRATEGIES, selectUsable, type AddressedRegistration } from '../../services/registry/index.js';
import { formatServer } from '../../zookeeper/index.js';

interface ResolvedInstance {
  readonly service: string;
  readonly address: string;
  readonly port: number;
  readonly id: string;
}

type ResolveResult = ResolvedInstance | { readonly instances: readonly ResolvedInstance[] };

const toResolvedInstance = ({ service, address, port, id }: AddressedRegistration): ResolvedInstance => ({
  service,
  address,
  port,
  id,
});

export default class ContainersResolve extends RegistryCommand<ResolveResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'zookeeper-unavailable', 'partial', 'denied'];
  static override summary = 'Print the address of an instance of a service.';
  static override description = `Prints HOST:PORT of an instance that is healthy and in service, or exits with 3 if there is none. By default, each call returns the next instance, even across processes and machines. All strategies respect the weights of the instances.`;
  static override examples = [
    {
      description: 'Send a request to the next instance',
      command: 'curl "http://$(<%= config.bin %> containers resolve web)/"',
    },
    { description: 'Print all instances, one per line', command: '<%= config.bin %> containers resolve web --all' },
    {
      description: 'Always choose the same instance for the same user',
      command: '<%= config.bin %> containers resolve web --strategy hash --key alice',
    },
  ];
  static override args = {
    service: stringArg({ description: 'Name of the service.', required: true, ignoreStdin: true }),
  };
  static override flags = {
    all: boolean({ env: 'ZKD_ALL', summary: 'Print every usable instance.' }),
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
    const { root, strategy, key } = flags;
    if (strategy !== 'hash' && this.invocation.isExplicit('key'))
      throw new ZkdError('usage', '--key requires --strategy hash', { suggestions: ['--strategy hash'] });
    if (strategy === 'hash' && key === undefined) throw new ZkdError('usage', '--strategy hash requires --key');
    const found = await this.inSession(flags, async (session) => {
      const { registrations } = await this.registrations(flags, session, { root, service });
      const usable = selectUsable(registrations);
      if (flags.all && usable.length > 0) return usable;
      return [await chooseInstance(service, registrations, { strategy, key }, { session, root })];
    });
    this.output.print(found.map(({ address, port }) => formatServer({ host: address, port })));
    const [first] = found;
    return flags.all || !first ? { instances: found.map(toResolvedInstance) } : toResolvedInstance(first);
  }
}

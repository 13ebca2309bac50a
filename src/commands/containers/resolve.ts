import { string as stringArg } from '@oclif/core/args';
import { boolean, option, string } from '@oclif/core/flags';
import { rootFlag } from '../../cli/flags/services/registry.js';
import { RegistryCommand } from '../../cli/base/registry-command.js';
import { ZkdError, hasCode, isUnavailable, messageOf } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { chooseInstance, STRATEGIES, selectUsable, type AddressedRegistration } from '../../services/registry/index.js';
import { formatServer, type ZooKeeperSession } from '../../zookeeper/index.js';
import type { Flags } from '../../cli/base/session-command.js';
import { FailureReporter } from '../../runtime/async/failure-reporter.js';
import { retryUntil } from '../../runtime/async/retry-until.js';
import { unlessAborted } from '../../runtime/process/interruption.js';
import { formatDurationMs } from '../../runtime/text/quantities.js';
import { cmd } from '../../runtime/text/suggestion.js';

const POLL_INTERVAL_MS = 500;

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
  static override exits: readonly ExitCodeName[] = [
    'not-found',
    'zookeeper-unavailable',
    'timeout',
    'partial',
    'denied',
  ];
  static override summary = 'Print the address of an instance of a service.';
  static override description = `Prints HOST:PORT of an instance that is healthy and in service, or exits with 3 if there is none. By default, each call returns the next instance, even across processes and machines. All strategies respect the weights of the instances.`;
  static override examples = [
    {
      description: 'Send a request to the next instance',
      command: 'curl "http://$(<%= config.bin %> containers resolve web)/"',
    },
    { description: 'Print all instances, one per line', command: '<%= config.bin %> containers resolve web --all' },
    {
      description: 'Wait up to two minutes for an instance',
      command: '<%= config.bin %> containers resolve web --wait --timeout 2m',
    },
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
    wait: boolean({ summary: 'Wait until the service has an instance. Only an explicit --timeout limits the wait.' }),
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
    const resolve = async (session: ZooKeeperSession): Promise<AddressedRegistration[]> => {
      const { registrations } = await this.registrations(flags, session, { root, service });
      const usable = selectUsable(registrations);
      if (flags.all && usable.length > 0) return usable;
      return [await chooseInstance(service, registrations, { strategy, key }, { session, root })];
    };
    const found = flags.wait ? await this.#waitFor(flags, service, resolve) : await this.inSession(flags, resolve);
    this.output.print(found.map(({ address, port }) => formatServer({ host: address, port })));
    const [first] = found;
    return flags.all || !first ? { instances: found.map(toResolvedInstance) } : toResolvedInstance(first);
  }

  /** Calls `resolve` as soon as the service has a usable instance. The wait survives outages of ZooKeeper. */
  async #waitFor<T>(flags: Flags, service: string, resolve: (session: ZooKeeperSession) => Promise<T>): Promise<T> {
    const signal = this.interruption();
    const timeoutMs = (this.invocation.isExplicit('timeout') ? flags.timeout : undefined) ?? Infinity;
    let session: ZooKeeperSession | undefined;
    let lastError: unknown;
    const failures = new FailureReporter((error) => this.output.printInfo(`${messageOf(error)}; waiting`));
    const poll = async (): Promise<T | undefined> => {
      try {
        if (!session || session.state === 'expired') session = await this.session(flags);
        return await resolve(session);
      } catch (error) {
        const isMissing = session !== undefined && hasCode(error, 'not-found');
        if (!isMissing && !isUnavailable(error)) throw error;
        lastError = error;
        failures.report(error);
        return undefined;
      }
    };
    const found = await unlessAborted(retryUntil(poll, { timeoutMs, intervalMs: POLL_INTERVAL_MS, signal }), signal);
    if (found !== undefined) return found;
    if (isUnavailable(lastError)) throw lastError;
    throw new ZkdError('timeout', `Service "${service}" has no usable instance after ${formatDurationMs(timeoutMs)}`, {
      details: { service },
      suggestions: [cmd`zkd containers ls`],
    });
  }
}

import { boolean } from '@oclif/core/flags';
import { setExitCode } from '../../cli/exit-code.js';
import { addressFlags, preferredNetworkFlag, rootFlag } from '../../cli/flags/services/registry.js';
import { RegistryCommand } from '../../cli/base/registry-command.js';
import { summarizeUnregistered } from '../../cli/render/services/unregistered.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { readDrift, type Drift, type Unregistered } from '../../services/registry/index.js';

interface DiffResult {
  readonly drift: readonly Drift[];
  /** The containers of this engine that are known to have no record, if there are any. */
  readonly unregistered?: readonly Unregistered[];
}

const DESCRIPTIONS: Readonly<Record<Drift['kind'], string>> = {
  unregistered: 'is running, but is not registered',
  gone: 'is registered, but its container is no longer running',
  unhealthy: 'is registered, but not healthy',
  duplicate: 'is registered more than once',
  different: 'is registered with the wrong address or port',
  invalid: 'has a record that cannot be used',
};

export default class ContainersDiff extends RegistryCommand<DiffResult> {
  static override exits: readonly ExitCodeName[] = [
    'engine-unavailable',
    'zookeeper-unavailable',
    'partial',
    'negative',
    'denied',
  ];
  static override summary = 'Compare the registry with the running containers.';
  static override description = `Reports containers that are not registered, and records that are outdated, duplicated or invalid. Exits with 10 if there is a difference. Pass the same flags as to "zkd containers agent", because they decide which records are expected. The agent's --filter applies by itself.`;
  static override examples = [
    { description: 'Check whether the registry is up to date', command: '<%= config.bin %> containers diff' },
    {
      description: 'Check the work of an agent that runs with --explicit, as JSON',
      command: '<%= config.bin %> containers diff --explicit --json',
    },
  ];
  static override flags = {
    explicit: boolean({ summary: 'Compare only containers that name a service.' }),
    ...addressFlags,
    ...preferredNetworkFlag,
    ...rootFlag,
  };

  async run(): Promise<DiffResult> {
    const { flags } = await this.parse(ContainersDiff);
    const engine = await this.engine();
    const { advertise, explicit: isExplicit, network, root } = flags;
    const hostAddress = flags['host-address'] ?? engine.endpoint.remoteHost ?? undefined;
    const identity = await this.identity.read(engine);
    const rules = {
      advertise,
      isExplicit,
      network,
      root,
      ...identity,
      hostAddress,
      tags: [],
      payload: 'none',
    } as const;
    const { drift, problems, denied, unregistered } = await this.sessions.run((session) =>
      readDrift(session, engine, rules),
    );
    for (const { container, problem } of problems) this.output.printWarning(`${container}: ${problem}`);
    const isReported = ({ container, cause }: Unregistered): boolean =>
      problems.some((entry) => entry.container === container && cause.includes(entry.problem));
    const others = unregistered.filter((entry) => !isReported(entry));
    for (const warning of summarizeUnregistered(others)) this.output.printWarningOnce(warning);
    for (const path of denied) this.output.printWarning(`"${path}" was not compared: no permission to read it`);
    if (denied.length > 0) setExitCode('partial');
    if (drift.length > 0) setExitCode('negative');
    this.output.printReport(
      drift.length === 0 ? ['no drift'] : drift.map((difference) => this.#formatLine(difference)),
    );
    return { drift, ...(unregistered.length > 0 && { unregistered }) };
  }

  #formatLine({ kind, service, id, container }: Drift): string {
    const suffix = container === null ? '' : ` (${container})`;
    return `${this.output.style.stdout.bad(kind.padEnd('unregistered'.length))} ${service}/${id}${suffix}: ${DESCRIPTIONS[kind]}`;
  }
}

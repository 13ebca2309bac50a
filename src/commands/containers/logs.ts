import { RegistryCommand } from '../../cli/base/registry-command.js';
import { setExitCode } from '../../cli/exit-code.js';
import { logFlags } from '../../cli/flags/common/logs.js';
import { withoutVariables } from '../../cli/flags/common/without-variable.js';
import { replicasArgument, rootFlag } from '../../cli/flags/services/registry.js';
import type { Streamed } from '../../cli/output/output.js';
import { createReplicaRenderer, describeEngineAvailability } from '../../cli/render/common/logs.js';
import { ReplicaFinder } from '../../cli/shared/replica-finder.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { unlessAborted } from '../../runtime/process/interruption.js';
import { formatJson } from '../../runtime/text/encode-text.js';
import { readReplicaLogs, type ReplicaLine } from '../../services/registry/replicas/index.js';

export default class ContainersLogs extends RegistryCommand<Streamed> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'engine-unavailable', 'partial', 'denied'];
  static override summary = "Show the logs of a service's containers, sorted by time.";
  static override description = `Includes the containers on this engine that have crashed or are not registered. With --follow, it also shows the containers that replace them.
While ZooKeeper is down, a service means only the containers that "zkd containers run" has created for it.`;
  static override examples = [
    {
      description: 'Show the last 20 lines of each replica',
      command: '<%= config.bin %> containers logs web --tail 20',
    },
    { description: 'Follow the logs during a rollout', command: '<%= config.bin %> containers logs web --follow' },
    {
      description: 'Show the last ten minutes of one container',
      command: '<%= config.bin %> containers logs web-1 --since 10m',
    },
  ];
  static override args = replicasArgument;
  static override flags = { ...withoutVariables(logFlags('container')), ...rootFlag };

  protected override isStream = true;

  async run(): Promise<Streamed> {
    const { args, flags } = await this.parse(ContainersLogs);
    const { follow, tail, since, timestamps } = flags;
    const { sessions, identity, targets, output } = this;
    const engine = await this.engine();
    const hasOwnTimeout = this.invocation.isSet('timeout');
    const query = { root: flags.root, name: args.service };
    const finder = new ReplicaFinder(query, { engine, sessions, identity, targets, output, hasOwnTimeout });
    const { containers, denied } = await unlessAborted(finder.require(), this.interruption());
    if (denied.length > 0) setExitCode('partial');
    const render = createReplicaRenderer(containers, { style: output.style.stdout, timestamps });
    const print = async (signal: AbortSignal): Promise<void> => {
      const batches = readReplicaLogs(
        { containers, findAgain: () => finder.findAgain(), follow, tail, since },
        {
          engine,
          signal,
          onEngineAvailability: (isAvailable) => output.printInfo(describeEngineAvailability(isAvailable)),
          onIdle: () => output.printInfo(`No container of "${args.service}" is running; waiting for one to start`),
          onUnreadable(warning) {
            output.printWarning(warning);
            setExitCode('partial');
          },
        },
      );
      await this.#print(batches, render);
    };
    await (follow ? this.stream(print) : print(this.interruption()));
    return {};
  }

  async #print(batches: AsyncIterable<readonly ReplicaLine[]>, render: (line: ReplicaLine) => string): Promise<void> {
    for await (const lines of batches) {
      const texts = lines.map((line) => (this.output.isJson ? formatJson(line) : render(line)));
      // Stop once the reader has closed stdout.
      if (!(await this.output.writeLines(...texts))) return;
    }
  }
}

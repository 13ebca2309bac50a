import { electionPathArgument } from '../../cli/flags/znode/znode.js';
import { WatchHolderCommand } from '../../cli/base/watch-holder-command.js';
import type { ExitCodeName } from '../../exit-codes.js';

export default class LeaderWatch extends WatchHolderCommand {
  static override exits: readonly ExitCodeName[] = ['zookeeper-unavailable', 'denied'];
  static override summary = 'Watch who leads an election.';
  static override description = `Prints the current leader, and then a line each time a leader is elected or steps down, until you press Ctrl-C. PATH does not have to exist yet.
If the leader changes quickly, or while zkd is disconnected, only the result is reported.`;
  static override examples = [
    { description: 'Watch an election', command: '<%= config.bin %> leader watch /leaders/scheduler' },
    {
      description: "Print each change of Kafka's controller as a line of JSON",
      command: '<%= config.bin %> leader watch /controller --json',
    },
  ];
  static override args = electionPathArgument;

  async run(): Promise<Record<string, never>> {
    const { args, flags } = await this.parse(LeaderWatch);
    return this.watch(flags, args.path, {
      topic: 'election',
      labels: { acquired: 'led by        ', released: 'not led by    ' },
    });
  }
}

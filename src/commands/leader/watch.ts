import { pathArgument } from '../../cli/flags/znode.js';
import { WatchHolderCommand } from '../../cli/base/watch-holder-command.js';
import type { ExitCodeName } from '../../exit-codes.js';

export default class LeaderWatch extends WatchHolderCommand {
  static override exits: readonly ExitCodeName[] = ['zookeeper-unavailable', 'denied'];
  static override summary = 'Report each change of the leader.';
  static override description = `Prints who leads now, and then a line each time a leader is elected or loses the leadership, until Ctrl-C (exit code 130). With --json each line is a document: {"type": "acquired|released", "time", "path", "holder"}. If the path does not exist yet, the command waits for it. If several changes happen quickly or while the connection is lost, only their result is reported. If the session ends and no new one can be opened, the exit code is 6.`;
  static override examples = [
    { description: 'Watch who leads', command: '<%= config.bin %> leader watch /leaders/scheduler' },
    {
      description: "Watch Kafka's controller in a script",
      command: '<%= config.bin %> leader watch /controller --json',
    },
  ];
  static override args = pathArgument;

  async run(): Promise<Record<string, never>> {
    const { args, flags } = await this.parse(LeaderWatch);
    return this.watch(flags, args.path, {
      topic: 'election',
      labels: { acquired: 'led by        ', released: 'not led by    ' },
    });
  }
}

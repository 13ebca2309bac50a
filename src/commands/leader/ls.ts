import { SessionCommand } from '../../cli/base/session-command.js';
import { outputFlag } from '../../cli/flags/common/output.js';
import { adminFlag } from '../../cli/flags/target/session.js';
import { rootArgument } from '../../cli/flags/znode/znode.js';
import { NO_ELECTIONS } from '../../cli/render/common/empty-list.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { loadInspection, type ElectionState } from '../../services/recipes/index.js';

interface LsResult {
  readonly elections: readonly ElectionState[];
}

export default class LeaderLs extends SessionCommand<LsResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'zookeeper-unavailable', 'partial', 'denied'];
  static override summary = 'List elections and their leaders.';
  static override description = `Searches the tree below PATH for elections that have a candidate, and for the leader znodes of known systems, such as Kafka's /controller.
zkd recognises an election by the names of its znodes. Some recipes use the same names for locks, so "zkd lock ls" may list the same path.`;
  static override examples = [
    { description: 'List all elections', command: '<%= config.bin %> leader ls' },
    {
      description: 'List the elections below /leaders, with their sessions',
      command: '<%= config.bin %> leader ls /leaders --output wide',
    },
  ];
  static override args = rootArgument;
  static override flags = { ...adminFlag, ...outputFlag };

  async run(): Promise<LsResult> {
    const { args, flags } = await this.parse(LeaderLs);
    const elections = await this.lookups.run(async (lookup) =>
      (await loadInspection()).reportElections(lookup, args.path),
    );
    const result = { elections };
    if (this.output.isJson) return result;
    const { electionList } = await import('../../cli/render/sessions/lock-list.js');
    const style = this.output.style.stdout;
    await this.output.printList(elections, result, electionList(style), flags.output);
    this.output.explainIfEmpty(elections, NO_ELECTIONS);
    return result;
  }
}

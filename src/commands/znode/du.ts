import { boolean } from '@oclif/core/flags';
import { limitFlag, readOnlyFlag, rootArgument } from '../../cli/flags/znode.js';
import { superUserFlag } from '../../cli/flags/super-user.js';
import { outputFlag } from '../../cli/flags/output.js';
import { usageList } from '../../cli/render/znode-list.js';
import { SessionCommand } from '../../cli/base/session-command.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { countUsage, measureUsage, type Usage } from '../../znodes/index.js';

interface DuResult extends Usage {
  readonly path: string;
}

export default class ZnodeDu extends SessionCommand<DuResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'zookeeper-unavailable', 'partial', 'denied'];
  static override summary = 'Show how much data and how many nodes each subtree has, the largest first.';
  static override description = `Counts the bytes of data and the nodes of each child, with everything below it. The last line has the whole tree. What the servers store in addition to the data is not counted.
If you may not list the children of a node, these are not counted, and a warning names the node (exit code 9).`;
  static override examples = [
    { description: 'Find out what fills the tree', command: '<%= config.bin %> znode du /' },
    { description: 'Two levels, for a script', command: '<%= config.bin %> znode du /app --depth 2 --json' },
  ];
  static override args = rootArgument;
  static override flags = {
    ...readOnlyFlag,
    depth: limitFlag('depth', 0, 'How many levels to list. [default: 1]'),
    count: boolean({
      summary: 'Sort by the number of nodes. Up to eight subtrees are counted by the server, without their bytes.',
    }),
    ...outputFlag,
    ...superUserFlag,
  };

  async run(): Promise<DuResult> {
    const { args, flags } = await this.parse(ZnodeDu);
    const { depth = 1, output } = flags;
    const usage = await this.inSession(flags, (session, signal) =>
      (flags.count ? countUsage : measureUsage)(session, args.path, { depth, signal }),
    );
    const result = { path: args.path, ...usage };
    await this.printList([...usage.entries, usage.root], result, usageList, output);
    for (const path of usage.denied)
      this.printWarning(`Nodes below "${path}" were not counted: access control denies listing them`);
    if (usage.denied.length > 0) await this.reportPartialAccess();
    return result;
  }
}

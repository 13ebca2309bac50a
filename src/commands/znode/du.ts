import { boolean } from '@oclif/core/flags';
import { humanReadableFlag, limitFlag, readOnlyFlag, rootArgument } from '../../cli/flags/znode/znode.js';
import { superUserFlag } from '../../cli/flags/target/super-user.js';
import { outputFlag } from '../../cli/flags/common/output.js';
import { usageList } from '../../cli/render/znode/znode-list.js';
import { SessionCommand } from '../../cli/base/session-command.js';
import { reportPartialAccess } from '../../cli/shared/partial-access.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { countServerZnodes } from '../../servers/connection/index.js';
import { countUsage, measureUsage, type Usage } from '../../znodes/index.js';

interface DuResult extends Usage {
  readonly path: string;
}

export default class ZnodeDu extends SessionCommand<DuResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'zookeeper-unavailable', 'partial', 'denied'];
  static override summary = 'Show the size of each subtree, the largest first.';
  static override description = `Adds up the znodes and the bytes of data below each child of PATH. The last line is the total. The servers' own overhead is not included.`;
  static override examples = [
    { description: 'Find out which subtrees have the most data', command: '<%= config.bin %> znode du /' },
    { description: 'Find out which have the most znodes', command: '<%= config.bin %> znode du / --count' },
    { description: 'List two levels as JSON', command: '<%= config.bin %> znode du /app --depth 2 --json' },
  ];
  static override args = rootArgument;
  static override flags = {
    ...readOnlyFlag,
    depth: limitFlag('depth', 0, 'List N levels below PATH. [default: 1]'),
    count: boolean({
      summary: 'Sort by the number of znodes. The bytes may be omitted. Counting can block a server with a large tree.',
    }),
    ...humanReadableFlag,
    ...outputFlag,
    ...superUserFlag,
  };

  async run(): Promise<DuResult> {
    const { args, flags } = await this.parse(ZnodeDu);
    const { depth = 1, output } = flags;
    const usage = await this.sessions.run(async (session, signal, connection) => {
      if (!flags.count) return measureUsage(session, args.path, { depth, signal });
      const serverZnodes = await countServerZnodes({ session, connection }, signal);
      const warn = (text: string): void => this.output.printWarning(text);
      return countUsage(session, args.path, { depth, serverZnodes, warn, signal });
    });
    const result = { path: args.path, ...usage };
    const view = usageList({ hasUnits: flags['human-readable'] });
    await this.output.printList([...usage.entries, usage.root], result, view, output);
    for (const path of usage.denied)
      this.output.printWarning(`Nodes below "${path}" were not counted: access control denies listing them`);
    if (usage.denied.length > 0)
      await reportPartialAccess(this.sessions, this.targets, this.output, this.context.shell);
    return result;
  }
}

import { decodeFlag, limitFlag, readOnlyFlag, rootArgument } from '../../cli/flags/znode/znode.js';
import { superUserFlag } from '../../cli/flags/target/super-user.js';
import { renderTree } from '../../cli/render/znode/tree.js';
import { SessionCommand } from '../../cli/base/session-command.js';
import { reportPartialAccess } from '../../cli/shared/partial-access.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { viewTree, type TreeView } from '../../znodes/index.js';

interface TreeResult extends TreeView {
  readonly path: string;
}

export default class ZnodeTree extends SessionCommand<TreeResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'zookeeper-unavailable', 'partial', 'denied'];
  static override summary = 'Show znodes as a tree.';
  static override description = `Shows each znode with the size of its data, and each ephemeral znode with the session that owns it. If --depth or --width hides znodes, the output reports how many.`;
  static override examples = [
    { description: 'Show everything below /app', command: '<%= config.bin %> znode tree /app' },
    { description: 'Get an overview of a large tree', command: '<%= config.bin %> znode tree / --depth 2 --width 10' },
  ];
  static override args = rootArgument;
  static override flags = {
    ...readOnlyFlag,
    depth: limitFlag('depth', 0, 'Show at most N levels below PATH.'),
    width: limitFlag('width', 1, 'Show at most N children of each znode.'),
    ...decodeFlag('Decode URL-encoded names.'),
    ...superUserFlag,
  };

  async run(): Promise<TreeResult> {
    const { args, flags } = await this.parse(ZnodeTree);
    const { depth, width } = flags;
    const limits = { depth, width };
    const view = await this.sessions.run((session, signal) =>
      viewTree(session, args.path, { ...limits, decodesNames: flags.decode, signal }),
    );
    this.output.print(renderTree(view, this.output.style.stdout));
    if (view.denied.length > 0) await reportPartialAccess(this.sessions, this.targets, this.output, this.context.shell);
    return { path: args.path, ...view };
  }
}

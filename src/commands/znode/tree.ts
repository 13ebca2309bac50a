import { decodeFlag, limitFlag, readOnlyFlag, rootArgument } from '../../cli/flags/znode.js';
import { superUserFlag } from '../../cli/flags/super-user.js';
import { renderTree } from '../../cli/render/tree.js';
import { SessionCommand } from '../../cli/base/session-command.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { viewTree, type TreeView } from '../../znodes/index.js';

interface TreeResult extends TreeView {
  readonly path: string;
}

export default class ZnodeTree extends SessionCommand<TreeResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'zookeeper-unavailable', 'partial', 'denied'];
  static override summary = 'Draw a tree of znodes.';
  static override description = `Shows beside each name the size of the data, the kind unless it is persistent, and the session that owns an ephemeral node. --depth and --width limit the tree; the output says how much is left out.
If you may not list the children of a node, it is marked as denied (exit code 9).
Servers 3.8 and 3.9 do not tell clients which nodes are container or TTL nodes; these are shown as persistent.`;
  static override examples = [
    { description: 'Everything below a node', command: '<%= config.bin %> znode tree /app' },
    { description: 'An overview of a large tree', command: '<%= config.bin %> znode tree / --depth 2 --width 10' },
  ];
  static override args = rootArgument;
  static override flags = {
    ...readOnlyFlag,
    depth: limitFlag('depth', 0, 'How many levels below PATH to show.'),
    width: limitFlag('width', 1, 'How many children of each node to show.'),
    ...decodeFlag('Show URL-encoded names decoded.'),
    ...superUserFlag,
  };

  async run(): Promise<TreeResult> {
    const { args, flags } = await this.parse(ZnodeTree);
    const { depth, width } = flags;
    const limits = { ...(depth !== undefined && { depth }), ...(width !== undefined && { width }) };
    const view = await this.inSession(flags, (session, signal) =>
      viewTree(session, args.path, { ...limits, decodesNames: flags.decode, signal }),
    );
    this.print(renderTree(view, this.style.stdout));
    if (view.denied.length > 0) await this.reportPartialAccess();
    return { path: args.path, ...view };
  }
}

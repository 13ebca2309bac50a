import { string as stringArg } from '@oclif/core/args';
import { ignoredYesFlag } from '../../cli/flags/confirm.js';
import { superUserFlag } from '../../cli/flags/super-user.js';
import { writeTreeFlags, writeTreeOptions } from '../../cli/flags/write-tree.js';
import { znodePath } from '../../cli/flags/znode.js';
import { WriteTreeCommand, type WriteTreeCommandResult } from '../../cli/base/write-tree-command.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { openInput } from '../../runtime/streams/open-input.js';
import { importTree } from '../../znodes/index.js';

export default class ZnodeImport extends WriteTreeCommand {
  static override exits: readonly ExitCodeName[] = [
    'conflict',
    'zookeeper-unavailable',
    'partial',
    'denied',
    'refused',
  ];
  static override changes = true;
  static override summary = 'Import a tree from a file.';
  static override description = `Writes the data, ACLs and node kinds from an export that "znode export" has written. The servers set new versions and times. Without PATH, the tree goes to where it was exported from. An export does not contain the parents of its tree, so missing ones are created empty and open to everybody. A parent whose ACL forbids creating children has a temporary entry for you until its children are written.
Sequence counters are imported only with --keep-counters. Without it, zkd warns where sequential znodes would get numbers that were already used.
--mode create leaves existing nodes as they are, overwrite changes those that differ, and mirror also removes nodes that are not in the file. A mirror needs --prune, and removes nothing before it has read the whole file. It never removes ephemeral nodes or their parents.
Ephemeral nodes are left out; --ephemerals imports them as persistent nodes.
After an interruption, run the same command again: it continues where it stopped. If the quorum is lost, the import waits for it, at most for --session-timeout plus --timeout. Nodes that cannot be written are listed at the end (exit code 9). If the servers do not know the ACLs in the file, such as those of Kerberos, use --ignore-acl.`;
  static override examples = [
    {
      description: 'Restore a tree, and leave existing nodes as they are',
      command: '<%= config.bin %> znode import app.jsonl',
    },
    {
      description: 'Show what a mirror would change',
      command: '<%= config.bin %> znode import app.jsonl /copy --mode mirror --dry-run',
    },
  ];
  static override args = {
    file: stringArg({ description: 'Export file; - for stdin.', required: true, ignoreStdin: true }),
    path: znodePath({
      description: 'Where to write the tree; by default, where it was exported from.',
      ignoreStdin: true,
    }),
  };
  static override flags = { ...writeTreeFlags, ...ignoredYesFlag, ...superUserFlag };

  async run(): Promise<WriteTreeCommandResult> {
    const { args, flags } = await this.parse(ZnodeImport);
    const writeOptions = writeTreeOptions(flags);
    const chunks = await openInput(args.file, this.context.stdin);
    return this.inSession(flags, (session) =>
      this.writeTree(`Import ${args.file}`, (options) =>
        importTree(session, chunks, args.path, { ...writeOptions, ...options }),
      ),
    );
  }
}

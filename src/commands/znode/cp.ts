import { ignoredYesFlag } from '../../cli/flags/confirm.js';
import { superUserFlag } from '../../cli/flags/super-user.js';
import { writeTreeFlags, writeTreeOptions } from '../../cli/flags/write-tree.js';
import { otherSideFlags } from '../../cli/flags/session.js';
import { znodePath } from '../../cli/flags/znode.js';
import { WriteTreeCommand, type WriteTreeCommandResult } from '../../cli/base/write-tree-command.js';
import { ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { isFolder } from '../../runtime/folders.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import { copyTree } from '../../znodes/index.js';

export default class ZnodeCp extends WriteTreeCommand {
  static override exits: readonly ExitCodeName[] = [
    'not-found',
    'zookeeper-unavailable',
    'partial',
    'denied',
    'refused',
  ];
  static override changes = true;
  static override summary = 'Copy a tree, also to another ensemble.';
  static override description = `Copies FROM and everything below it to TO, with data, ACLs and node kinds. TO is in the same ensemble, unless --to-connect or --to-cluster names another one. --super-user is not used for that one.
Missing parents of TO are created without data. A parent that FROM has, too, gets the ACL that it has there, if zkd can read that; others are open to everybody. A parent whose ACL forbids creating children has a temporary entry for you until its children are written.
Sequence counters are copied only with --keep-counters. Without it, zkd warns where sequential znodes would get numbers that were already used.
--mode create leaves existing nodes as they are, overwrite changes those that differ, and mirror also removes nodes that are not in FROM. A mirror needs --prune, and never removes ephemeral nodes or their parents.
Ephemeral nodes are left out; --ephemerals copies them as persistent nodes. Servers 3.8 and 3.9 do not tell clients which nodes are container or TTL nodes; their copies are persistent.
The copy is not atomic. After an interruption, run the same command again: it continues where it stopped. Nodes that cannot be read or written are listed at the end (exit code 9). A tree cannot be copied into itself (exit code 12).`;
  static override examples = [
    { description: 'Within one ensemble', command: '<%= config.bin %> znode cp /app /copy' },
    {
      description: 'Make a tree in another ensemble the same as here',
      command: '<%= config.bin %> znode cp /app /app --to-connect 127.0.0.1:2281 --mode mirror --prune',
    },
  ];
  static override args = {
    from: znodePath({ description: 'Tree to copy.', required: true, ignoreStdin: true }),
    to: znodePath({ description: 'Where to write the copy.', required: true, ignoreStdin: true }),
  };
  static override flags = { ...writeTreeFlags, ...otherSideFlags, ...ignoredYesFlag, ...superUserFlag };

  async run(): Promise<WriteTreeCommandResult> {
    const { args, flags } = await this.parse(ZnodeCp);
    const { from, to } = args;
    const writeOptions = writeTreeOptions(flags);
    const onOpenParent = (path: string): void =>
      this.printWarning(
        `The parent "${path}" is protected in the source, but will be open to everybody in the copy: ` +
          'zkd cannot read its ACL. To protect it, use "znode acl set"',
      );
    return this.inSession(flags, async (session) => {
      const otherSide = await this.connectOtherSide(flags);
      const target = { session: otherSide?.session ?? session, path: to };
      return this.writeTree(`Copy ${from}`, (options) =>
        copyTree({ session, path: from }, target, { ...writeOptions, ...options, onOpenParent }),
      );
    }).catch(async (error: unknown) => {
      const isSourceMissing = error instanceof ZkdError && error.code === 'not-found' && error.details['path'] === from;
      if (isSourceMissing && (await isFolder(from)))
        this.printWarning(
          advice`"${from}" is a local folder. To upload it, run ${cmd`zkd znode import ${from} ${to}`}`,
        );
      throw error;
    });
  }
}

import { string as stringArg } from '@oclif/core/args';
import { ignoredYesFlag } from '../../cli/flags/confirm.js';
import { superUserFlag } from '../../cli/flags/super-user.js';
import { writeTreeFlags, writeTreeOptions } from '../../cli/flags/write-tree.js';
import { znodePath } from '../../cli/flags/znode.js';
import { WriteTreeCommand, type WriteTreeCommandResult } from '../../cli/base/write-tree-command.js';
import type { Flags } from '../../cli/base/selecting-command.js';
import { listPaths } from '../../cli/render/znode.js';
import { ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { isFolder } from '../../runtime/folders.js';
import { openInput } from '../../runtime/streams/open-input.js';
import { checkFolderFits, importFolder, importTree, scanFolder, type WriteTreeOptions } from '../../znodes/index.js';

export default class ZnodeImport extends WriteTreeCommand {
  static override exits: readonly ExitCodeName[] = [
    'conflict',
    'zookeeper-unavailable',
    'partial',
    'denied',
    'refused',
  ];
  static override changes = true;
  static override summary = 'Import a tree from a file or a folder.';
  static override description = `A file from "znode export" has the data, ACLs and kinds of a tree; without PATH, the tree goes to where it came from. In a folder, each file becomes a znode, as with Solr's upconfig: names that start with a dot are skipped, and existing ACLs stay. New znodes from a folder, and all missing parents, are open to everybody.
Existing znodes are changed only with --mode overwrite or mirror. A mirror never removes ephemeral znodes or their parents. After an interruption, run the same command again. Znodes that cannot be written are listed at the end (exit code 9).`;
  static override examples = [
    {
      description: 'Restore a tree, and leave existing nodes as they are',
      command: '<%= config.bin %> znode import app.jsonl',
    },
    {
      description: 'Show what a mirror would change',
      command: '<%= config.bin %> znode import app.jsonl /copy --mode mirror --dry-run',
    },
    {
      description: "Upload a folder, like Solr's upconfig",
      command: '<%= config.bin %> znode import conf /copy --mode overwrite',
    },
  ];
  static override args = {
    file: stringArg({ description: 'Export file or folder; - for stdin.', required: true, ignoreStdin: true }),
    path: znodePath({
      description: 'Where to write the tree; by default, where it was exported from. A folder requires it.',
      ignoreStdin: true,
    }),
  };
  static override flags = { ...writeTreeFlags, ...ignoredYesFlag, ...superUserFlag };

  async run(): Promise<WriteTreeCommandResult> {
    const { args, flags } = await this.parse(ZnodeImport);
    const writeOptions = writeTreeOptions(flags);
    if (args.file !== '-' && (await isFolder(args.file)))
      return this.#importFolder(args.file, args.path, flags, writeOptions);
    const chunks = await openInput(args.file, this.context.stdin);
    return this.inSession(flags, (session) =>
      this.writeTree(`Import ${args.file}`, (options) =>
        importTree(session, chunks, args.path, { ...writeOptions, ...options }),
      ),
    );
  }

  async #importFolder(
    folder: string,
    target: string | undefined,
    flags: Flags,
    writeOptions: WriteTreeOptions,
  ): Promise<WriteTreeCommandResult> {
    if (target === undefined)
      throw new ZkdError('usage', `"${folder}" is a folder, so the PATH to write to is required`);
    const scan = await scanFolder(folder, this.interruption());
    const skipped = scan.hidden.map((path) => path.slice(1));
    if (skipped.length > 0) this.printInfo(`Names that start with a dot are skipped: ${listPaths(skipped)}`);
    const result = await this.inSession(flags, async (session) => {
      await checkFolderFits(session, scan, target);
      return this.writeTree(`Import ${folder}`, (options) =>
        importFolder(session, scan, target, { ...writeOptions, ...options }),
      );
    });
    return { ...result, skipped };
  }
}

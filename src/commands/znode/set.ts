import { boolean } from '@oclif/core/flags';
import { idleYesFlag } from '../../cli/flags/confirm.js';
import { dataArgument, dataFlag, pathArgument, readData, versionFlag } from '../../cli/flags/znode.js';
import { SessionCommand } from '../../cli/base/session-command.js';
import { ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { writeNode, type WriteResult } from '../../znodes/index.js';
import { asShellWord } from '../../runtime/text/encode-text.js';

export default class ZnodeSet extends SessionCommand<WriteResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'conflict', 'zookeeper-unavailable', 'denied'];
  static override changes = true;
  static override summary = "Write a znode's data.";
  static override description = `Replaces all of the data. DATA is text; "-" reads it from stdin, and --file from a file, byte for byte. Use one of these if the data begins with a dash. An empty DATA ("") empties the node.
The node has to exist, unless you give --create. With --version, nothing is written if somebody else has written in between (exit code 4).`;
  static override examples = [
    { description: 'Write text', command: '<%= config.bin %> znode set /app/config \'{"color":"blue"}\'' },
    {
      description: 'Write a file, and create the node if it does not exist',
      command: '<%= config.bin %> znode set /app/logo --file logo.png --create',
    },
    {
      description: 'Only if nobody has written since you read it',
      command: '<%= config.bin %> znode set /app/config green --version 0',
    },
  ];
  static override args = { ...pathArgument, ...dataArgument };
  static override flags = {
    ...dataFlag,
    ...versionFlag('the data'),
    create: boolean({ env: 'ZKD_CREATE', summary: 'Create the node if it does not exist.' }),
    ...idleYesFlag,
  };

  async run(): Promise<WriteResult> {
    const { args, flags } = await this.parse(ZnodeSet);
    const { path } = args;
    if (flags.create && flags.version !== undefined) {
      throw new ZkdError('usage', 'Give --create or --version, not both: a new node has no version to compare');
    }
    const given = await readData(
      { data: args.data, file: flags.file, isFileTyped: this.isTyped('file', 'f') },
      this.context.stdin,
    );
    if (given === undefined) {
      throw new ZkdError('usage', 'There is nothing to write: give DATA, - for stdin, or --file', {
        suggestions: [`zkd znode set ${asShellWord(path)} DATA`, `zkd znode set ${asShellWord(path)} --file FILE`],
      });
    }
    const request = { path, data: given, version: flags.version, create: flags.create };
    const result = await this.inSession(flags, (session) => writeNode(session, request));
    this.print(
      `${path}: ${result.created ? 'created' : 'written'}, version ${result.stat.version}, ${result.stat.dataLength} bytes`,
    );
    return result;
  }
}

import { ZkdCommand } from '../../cli/base/base-command.js';
import { outputFlag } from '../../cli/flags/common/output.js';
import { withoutVariable } from '../../cli/flags/common/without-variable.js';
import { REMOTE_LIST, remoteDocument, type RemoteDocument } from '../../cli/render/target/remotes.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { listRemotes, remoteFiles } from '../../servers/remotes/index.js';
import { cmd } from '../../runtime/text/suggestion.js';

interface LsResult {
  readonly remotes: readonly RemoteDocument[];
  readonly file: string;
  readonly platformFile: string;
  readonly loginFile: string;
  readonly versionedFile: string;
}

export default class RemoteLs extends ZkdCommand<LsResult> {
  static override exits: readonly ExitCodeName[] = ['refused'];
  static override summary = 'List the remotes.';
  static override description = `Shows the name, servers, tunnel and protection of each remote. It reads only the remotes files, and contacts no server.`;
  static override examples = [
    { description: 'List the remotes', command: '<%= config.bin %> remote ls' },
    {
      description: 'Include the paths of their credential files',
      command: '<%= config.bin %> remote ls --output wide',
    },
    { description: 'Print only their names', command: '<%= config.bin %> remote ls --output name' },
  ];
  static override flags = { ...outputFlag, output: withoutVariable(outputFlag.output) };

  async run(): Promise<LsResult> {
    const { flags } = await this.parse(RemoteLs);
    const { env } = this.context;
    const remotes = listRemotes(env, (message) => this.output.printWarning(message));
    const result = { remotes: remotes.map(remoteDocument), ...remoteFiles(env) };
    await this.output.printList(result.remotes, result, REMOTE_LIST, flags.output);
    this.output.explainIfEmpty(result.remotes, {
      explanation: 'There are no remotes',
      next: cmd`zkd remote add NAME --connect HOST:PORT`,
    });
    return result;
  }
}

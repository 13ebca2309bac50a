import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { string as stringArg } from '@oclif/core/args';
import { ZkdCommand } from '../cli/base/base-command.js';

interface CompletionResult {
  readonly shell: string;
  readonly script: string;
}

export default class Completion extends ZkdCommand<CompletionResult> {
  static override summary = 'Print the shell completion script for zkd.';
  static override description = `Completes commands, flags, paths of znodes, names of ensembles and remotes, and IDs of members. If the container engine or ZooKeeper does not respond, it silently completes the rest.
The command only prints the script. Load it when your shell starts, as in the examples; in zsh after compinit.`;
  static override examples = [
    { description: 'For bash, for example in ~/.bashrc', command: 'source <(<%= config.bin %> completion bash)' },
    { description: 'For zsh, in a folder of $fpath', command: '<%= config.bin %> completion zsh >_zkd' },
  ];
  static override args = {
    shell: stringArg({
      description: 'Shell to print the script for.',
      options: ['bash', 'zsh'],
      required: true,
      ignoreStdin: true,
    }),
  };
  static override flags = {};

  async run(): Promise<CompletionResult> {
    const { shell } = (await this.parse(Completion)).args;
    const script = await readFile(join(this.config.root, 'bin/completion', `zkd.${shell}`), 'utf8');
    this.print(script.trimEnd().split('\n'));
    return { shell, script };
  }
}

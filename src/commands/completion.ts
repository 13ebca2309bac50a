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
  static override description = `The script completes commands, flags, znode paths, member IDs, and the names of ensembles and remotes. This command only prints it: load it when your shell starts, as in the examples.`;
  static override examples = [
    {
      description: 'Enable completion in bash (add this line to ~/.bashrc)',
      command: 'eval "$(<%= config.bin %> completion bash)"',
    },
    {
      description: 'Install it for zsh (run this in a folder of $fpath)',
      command: '<%= config.bin %> completion zsh >_zkd',
    },
  ];
  static override args = {
    shell: stringArg({
      description: 'bash or zsh.',
      options: ['bash', 'zsh'],
      required: true,
      ignoreStdin: true,
    }),
  };
  static override flags = {};

  async run(): Promise<CompletionResult> {
    const { shell } = (await this.parse(Completion)).args;
    const script = await readFile(join(this.config.root, 'bin/completion', `zkd.${shell}`), 'utf8');
    this.output.print(script.trimEnd().split('\n'));
    return { shell, script };
  }
}

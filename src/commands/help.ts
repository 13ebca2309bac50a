import { string as stringArg } from '@oclif/core/args';
import { ZkdCommand } from '../cli/base/base-command.js';
import { writeAndWait } from '../cli/terminal/write-and-wait.js';

interface HelpResult {
  readonly help: string;
}

export default class HelpCommand extends ZkdCommand<HelpResult> {
  static override summary = 'Show the help for a command, a topic or zkd itself.';
  static override description =
    'Prints the same text as --help after a command. The help topics are connection, environment and exit-codes.';
  static override examples = [
    { description: 'All commands and topics', command: '<%= config.bin %> help' },
    { description: 'One command', command: '<%= config.bin %> help cluster up' },
  ];
  static override args = {
    command: stringArg({ description: 'The command or topic.', ignoreStdin: true, multiple: true }),
  };
  static override flags = {};

  async run(): Promise<HelpResult> {
    await this.parse(HelpCommand);
    const { default: Help } = await import('../cli/help.js');
    const help = await new Help(this.config).text(this.argv);
    // Write directly, because the text already has its colours.
    if (!this.output.isJson) await writeAndWait(this.context.stdout, `${help}\n`);
    return { help };
  }
}

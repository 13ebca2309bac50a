import { string as stringArg } from '@oclif/core/args';
import { ZkdCommand } from '../cli/base/base-command.js';
import { writeAndWait } from '../cli/terminal/write-and-wait.js';

interface HelpResult {
  readonly help: string;
}

export default class HelpCommand extends ZkdCommand<HelpResult> {
  static override summary = 'Show the help for a command, a topic or zkd itself.';
  static override description = 'Prints the same text as --help after the command.';
  static override examples = [
    { description: 'All topics', command: '<%= config.bin %> help' },
    { description: 'One command', command: '<%= config.bin %> help cluster up' },
  ];
  static override args = {
    command: stringArg({ description: 'The command or topic.', ignoreStdin: true, multiple: true }),
  };
  static override flags = {};

  async run(): Promise<HelpResult> {
    const { args } = await this.parse(HelpCommand);
    const { default: Help } = await import('../cli/help.js');
    const help = await new Help(this.config, this.config.pjson.oclif.helpOptions).text(args.command ?? []);
    // Write directly, because oclif has already added colours to the text.
    if (!this.jsonEnabled()) await writeAndWait(this.context.stdout, `${help}\n\n`);
    return { help };
  }
}

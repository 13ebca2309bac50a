import { dryRunFlag, yesFlag } from '../../cli/flags/common/confirm.js';
import { superUserFlag } from '../../cli/flags/target/super-user.js';
import { pathArgument } from '../../cli/flags/znode/znode.js';
import { SessionCommand } from '../../cli/base/session-command.js';
import { rejectOnWindows } from '../../cli/native-windows.js';
import { describeRisk } from '../../cli/render/znode/risks.js';
import { renderTextChange } from '../../cli/render/znode/text-change.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { runChild } from '../../runtime/process/run-child.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { editNode, type EditResult } from '../../znodes/index.js';
import { formatCount } from '../../runtime/text/plural.js';

interface EditCommandResult extends Omit<EditResult, 'unsaved'> {
  readonly dryRun: boolean;
  /** The file with the new data. Present only in a dry run in which the data was changed. */
  readonly file?: string;
}

export default class ZnodeEdit extends SessionCommand<EditCommandResult> {
  static override exits: readonly ExitCodeName[] = [
    'not-found',
    'conflict',
    'zookeeper-unavailable',
    'denied',
    'refused',
  ];
  static override changes = true;
  static override summary = "Edit a znode's data in an editor.";
  static override description = `Opens the data in $VISUAL, $EDITOR or vi, and writes it back when you close the editor. If another client has changed the znode in the meantime, nothing is written, and your text stays in a file that the error names.`;
  static override examples = [
    { description: 'Edit the data in nano', command: 'VISUAL=nano <%= config.bin %> znode edit /app/config' },
    {
      description: 'Replace text from a script',
      command: "EDITOR='perl -pi -e s/blue/green/' <%= config.bin %> znode edit /app/config",
    },
  ];
  static override args = pathArgument;
  static override flags = { ...dryRunFlag, ...yesFlag, ...superUserFlag };

  async run(): Promise<EditCommandResult> {
    const { args } = await this.parse(ZnodeEdit);
    const { env, platform } = this.context;
    rejectOnWindows(platform, '"zkd znode edit"', 'shell');
    // An empty variable counts as unset. As in other programs, the value may contain arguments.
    const editor = env['VISUAL'] || env['EDITOR'] || 'vi';
    const result = await editNode(args.path, {
      ...this.changeOptions,
      open: this.sessions.openSession,
      prompt: this.output.terminal.interactive ? (question) => this.context.promptConsent(question) : undefined,
      warn: (text) => this.output.printWarning(text),
      onRisk: (risk) => this.output.printWarning(describeRisk(risk)),
      runEditor: (file) =>
        this.signals.withForegroundProgram(() =>
          runChild({ command: ['/bin/sh', '-c', `${editor} "$1"`, 'sh', file], env }),
        ),
    });
    const { path, changed, stat, unsaved } = result;
    if (unsaved) {
      this.output.print(renderTextChange(unsaved.before, unsaved.after, this.output.style.stdout));
      this.output.summarize(`${path}: would be written; the new data is in ${unsaved.file}`);
      this.output.suggestNext(cmd`zkd znode set ${path} --file ${unsaved.file} --version ${stat.version}`);
    } else if (changed) {
      this.output.summarize(`${path}: written, version ${stat.version}, ${formatCount(stat.dataLength, 'byte')}`);
    } else {
      this.output.printInfo(this.output.withTarget(`${path}: no changes were made`));
    }
    return { path, changed, stat, dryRun: this.isDryRun, ...(unsaved && { file: unsaved.file }) };
  }
}

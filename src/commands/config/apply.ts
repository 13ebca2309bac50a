import { boolean } from '@oclif/core/flags';
import { ConfigurationCommand, type ChangeDocument } from '../../cli/base/configuration-command.js';
import { dryRunFlag, yesFlag } from '../../cli/flags/confirm.js';
import { configurationRootFlag } from '../../cli/flags/configuration.js';
import { appFlag, fileArgument, showSecretsFlag } from '../../cli/flags/keys.js';
import { changesOf, conditionsOf, isExtra, plannedActions } from '../../configuration/index.js';
import type { ExitCodeName } from '../../exit-codes.js';

interface ApplyResult extends ChangeDocument {
  readonly dryRun: boolean;
}

export default class ConfigApply extends ConfigurationCommand<ApplyResult> {
  static override exits: readonly ExitCodeName[] = [
    'conflict',
    'zookeeper-unavailable',
    'partial',
    'denied',
    'refused',
  ];
  static override changes = true;
  static override summary = 'Apply a configuration file.';
  static override description = `FILE is YAML, unless it ends with .properties or .env; - is stdin. With --app it is read as Spring reads it, with its profiles. Otherwise the top level names the applications. Their keys are below, nested or with dots. zkd stores each value as the text in the file, reads !!binary as base64, and does not change keys that are marked with !secret.
The command shows the differences and asks before it changes anything; --yes or --prune gives the answer in advance. Values are not shown if more than a thousand keys differ: use "zkd config diff" to see them.
Either all changes are written or none. zkd's own commands never see a part of the changes; other ZooKeeper clients may see one key change after the other. If somebody else changes a key in the meantime, nothing is written (exit code 4). You can always run the command again: it also completes a change that was interrupted.
Keys that are not in the file stay. With --prune they are removed from the applications that the file names. A list in the file replaces the whole list.`;
  static override examples = [
    { description: 'Show what would change', command: '<%= config.bin %> config apply config.yaml --dry-run' },
    {
      description: 'Apply the file in a script, and remove all other keys',
      command: '<%= config.bin %> config apply config.yaml --prune',
    },
  ];
  static override args = fileArgument;
  static override flags = {
    ...configurationRootFlag,
    ...appFlag,
    prune: boolean({ summary: 'Remove keys that are not in the file.' }),
    ...dryRunFlag,
    ...showSecretsFlag,
    ...yesFlag,
  };

  async run(): Promise<ApplyResult> {
    const { args, flags } = await this.parse(ConfigApply);
    const { root, prune, 'dry-run': dryRun } = flags;
    const file = await this.readFile(args.file, flags.app);
    return this.inSession(flags, async (session) => {
      const comparison = await this.compare(session, root, file);
      const changes = changesOf(comparison, { prune });
      if (prune) this.tellDenied(comparison.denied);
      const [extra, others] = [
        comparison.differences.filter(isExtra),
        comparison.differences.filter((each) => !isExtra(each)),
      ];
      // So many values are not useful to read, and finding the secret ones takes as long as writing them all.
      await this.showDifferences(session, prune ? comparison.differences : others, {
        ...flags,
        isBrief: changes.length > MOST_VALUES,
      });
      if (extra.length > 0 && !prune) this.talk(`${counted(extra.length)} not in the file; --prune removes such keys`);
      if (dryRun) {
        this.talk('Dry run: nothing was changed');
        return { changed: plannedActions(changes), version: comparison.revision, dryRun };
      }
      if (changes.length > 0) await this.consent(flags.yes || prune, `Change ${counted(changes.length)}?`);
      // Make this call even without changes: an interrupted call may have committed changes that are not written to all
      // nodes yet.
      const result = await this.change(session, root, [...changes, ...conditionsOf(comparison)]);
      this.print(
        changes.length === 0
          ? 'Nothing to do'
          : `${counted(result.changed.length)} changed, revision ${result.version}`,
      );
      return { ...result, dryRun };
    });
  }
}

const MOST_VALUES = 1000;

const counted = (count: number): string => `${count} ${count === 1 ? 'key' : 'keys'}`;

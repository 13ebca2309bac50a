import { boolean } from '@oclif/core/flags';
import { ConfigurationCommand, type ChangeDocument } from '../../cli/base/configuration-command.js';
import { dryRunFlag, yesFlag } from '../../cli/flags/confirm.js';
import { configurationRootFlag } from '../../cli/flags/configuration.js';
import { appFlag, fileArgument, fileFormatFlag, showSecretsFlag } from '../../cli/flags/keys.js';
import { formatKeyCount } from '../../cli/render/configuration.js';
import { changesOf, conditionsOf, isExtra, withLineOfKey } from '../../configuration/index.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { pluralize } from '../../runtime/text/plural.js';

export default class ConfigApply extends ConfigurationCommand<ChangeDocument> {
  static override exits: readonly ExitCodeName[] = [
    'conflict',
    'zookeeper-unavailable',
    'partial',
    'denied',
    'refused',
  ];
  static override changes = true;
  static override summary = 'Apply a configuration file.';
  static override description = `FILE is YAML or JSON, unless it ends with .properties or .env or you pass --format; - is stdin. With --app it is read as Spring reads it, with its profiles. Otherwise the top level names the applications. Their keys are below, nested or with dots. zkd stores each value as the text in the file, reads !!binary as base64, and does not change keys that are marked with !secret.
A slash in a key becomes a dot, with a warning. Without --format, a file keeps the meaning that it had in an earlier release if the stored keys show that meaning.
The command shows the differences and asks before it changes anything; --yes or --prune gives the answer in advance. Values are not shown if more than a thousand keys differ: use "zkd config diff" to see them.
Either all changes are written or none. zkd's own commands never see a part of the changes; other ZooKeeper clients may see one key change after the other. If somebody else changes a key in the meantime, nothing is written (exit code 4). You can always run the command again: it also completes a change that was interrupted.
Keys that are not in the file stay. With --prune they are removed from the applications that the file names, except for ephemeral znodes of live sessions and their parents. A list in the file replaces the whole list.`;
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
    ...fileFormatFlag,
    prune: boolean({ summary: 'Remove keys that are not in the file.' }),
    ...dryRunFlag,
    ...showSecretsFlag,
    ...yesFlag,
  };

  async run(): Promise<ChangeDocument> {
    const { args, flags } = await this.parse(ConfigApply);
    const { root, prune } = flags;
    const interpretations = await this.readFile(args.file, flags);
    return this.inSession(flags, async (session) => {
      const comparison = await this.compare(session, root, interpretations);
      const changes = changesOf(comparison, { prune });
      if (prune) this.reportDenied(comparison.denied);
      const { differences, ephemeral } = comparison;
      if (prune && ephemeral.length > 0)
        this.printWarning(
          `--prune keeps ${formatKeyCount(ephemeral.length)}, such as "${ephemeral[0]}": it never removes ephemeral znodes or their parents`,
        );
      const applied = differences.filter((difference) => prune || !isExtra(difference));
      const keptCount = differences.length - applied.length;
      if (keptCount > 0)
        this.printInfo(
          `${formatKeyCount(keptCount)} not in the file; use --prune to remove ${pluralize(keptCount, 'it', 'them')}`,
        );
      // Omit the values for a large change. Nobody would read them, and finding out which are secret takes as long as
      // writing them all.
      const isBrief = changes.length > MAX_PRINTED_VALUES;
      // Call `change` even if there are no differences. An interrupted run may have committed changes that are not yet
      // written to all znodes.
      const result = await this.change(session, {
        root,
        changes: [...changes, ...conditionsOf(comparison)],
        steps: await this.describeDifferences(session, applied, { ...flags, isBrief }),
        questions: changes.length > 0 ? [{ text: `Change ${formatKeyCount(changes.length)}?` }] : [],
        isConfirmed: prune,
      }).catch((error: unknown) => {
        throw withLineOfKey(error, comparison.file);
      });
      this.summarize(summaryOf(result));
      return result;
    });
  }
}

const MAX_PRINTED_VALUES = 1000;

function summaryOf({ changed, version, dryRun }: ChangeDocument): string {
  if (changed.length === 0) return 'Nothing to do';
  const keys = formatKeyCount(changed.length);
  return dryRun ? `${keys} would be changed` : `${keys} changed, revision ${version}`;
}

import { boolean } from '@oclif/core/flags';
import { ConfigurationCommand, type ChangeDocument } from '../../cli/base/configuration-command.js';
import { dryRunFlag, yesFlag } from '../../cli/flags/common/confirm.js';
import { advanced } from '../../cli/flags/common/help-group.js';
import { configurationRootFlag } from '../../cli/flags/config/configuration.js';
import {
  appFlag,
  fileArgument,
  fileFormatFlag,
  showSecretsFlag,
  skipConditionalFlag,
} from '../../cli/flags/config/keys.js';
import { formatKeyCount, renderChangedKey } from '../../cli/render/config/configuration.js';
import {
  changesOf,
  conditionsOf,
  collectionChangesOf,
  isExtra,
  withLineOfKey,
} from '../../services/configuration/index.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { formatActions, pluralize } from '../../runtime/text/plural.js';

export default class ConfigApply extends ConfigurationCommand<ChangeDocument> {
  static override exits: readonly ExitCodeName[] = [
    'conflict',
    'zookeeper-unavailable',
    'partial',
    'denied',
    'refused',
  ];
  static override changes = true;
  static override summary = 'Write the keys of a configuration file to ZooKeeper.';
  static override description = `Shows the differences, prompts for confirmation, and writes all changes or none. Only the applications in the file change. Their other keys stay, unless you pass --prune.
The top level of the file names the applications. For a file that has the keys of one application, such as Spring's application.yml or a .env file, pass --app.`;
  static override examples = [
    { description: 'Preview the changes', command: '<%= config.bin %> config apply config.yaml --dry-run' },
    {
      description: 'Apply a file without a prompt, and remove the keys that it does not have',
      command: '<%= config.bin %> config apply config.yaml --prune',
    },
  ];
  static override args = fileArgument;
  static override flags = {
    ...appFlag,
    prune: boolean({ summary: 'Remove keys that are not in the file, without a prompt.' }),
    ...dryRunFlag,
    ...yesFlag,
    ...fileFormatFlag,
    ...advanced({ ...skipConditionalFlag, ...showSecretsFlag, ...configurationRootFlag }),
  };

  async run(): Promise<ChangeDocument> {
    const { args, flags } = await this.parse(ConfigApply);
    const { root, prune } = flags;
    const file = await this.readFile(args.file, flags);
    return this.sessions.run(async (session) => {
      const comparison = await this.compare(session, root, file);
      const changes = changesOf(comparison, { prune });
      if (prune) this.reportDenied(comparison.denied);
      const { differences, ephemeral } = comparison;
      if (prune && ephemeral.length > 0)
        this.output.printWarning(
          `--prune keeps ${formatKeyCount(ephemeral.length)}, such as "${ephemeral[0]}": it never removes ephemeral znodes or their parents`,
        );
      const applied = differences.filter((difference) => prune || !isExtra(difference));
      const keptCount = differences.length - applied.length;
      if (keptCount > 0)
        this.output.printInfo(
          `${formatKeyCount(keptCount)} not in the file; use --prune to remove ${pluralize(keptCount, 'it', 'them')}`,
        );
      // Omit the values for a large change. Nobody would read them, and finding out which are secret takes as long as
      // writing them all.
      const isBrief = applied.length > MAX_PRINTED_VALUES;
      const remove = applied.filter(({ kind }) => kind === 'extra').length;
      // Call `change` even if there are no differences. An interrupted run may have committed changes that are not yet
      // written to all znodes.
      const result = await this.change(session, {
        root,
        changes: [...changes, ...conditionsOf(comparison)],
        collections: collectionChangesOf(comparison, { prune }),
        steps: await this.describeDifferences(session, applied, { ...flags, isBrief }),
        questions:
          applied.length > 0 ? [{ text: `${formatActions({ set: applied.length - remove, remove }, 'key')}?` }] : [],
        isConfirmed: prune,
      }).catch((error: unknown) => {
        throw withLineOfKey(error, file);
      });
      for (const changed of result.changed.filter(({ lostType }) => lostType !== undefined))
        this.output.printWarning(renderChangedKey(changed, result.dryRun));
      this.output.summarize(summaryOf(result));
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

import { boolean } from '@oclif/core/flags';
import { ConfigurationCommand } from '../../cli/base/configuration-command.js';
import { setExitCode } from '../../cli/exit-code.js';
import { configurationRootFlag } from '../../cli/flags/config/configuration.js';
import {
  appFlag,
  fileArgument,
  fileFormatFlag,
  showSecretsFlag,
  skipConditionalFlag,
} from '../../cli/flags/config/keys.js';
import { reportDeniedTypes } from '../../cli/shared/denied-types.js';
import { findCertainDifferences, isExtra, type KeyDifference } from '../../services/configuration/index.js';
import type { ExitCodeName } from '../../exit-codes.js';

interface DiffResult {
  readonly different: readonly Pick<KeyDifference, 'key' | 'kind'>[];
}

export default class ConfigDiff extends ConfigurationCommand<DiffResult> {
  static override exits: readonly ExitCodeName[] = [
    'zookeeper-unavailable',
    'partial',
    'negative',
    'denied',
    'refused',
  ];
  static override summary = 'Compare a file with the keys in ZooKeeper.';
  static override description = `Prints + for a key that "zkd config apply" would add, ~ for one that it would change, and - for one that is not in the file. Only the applications in the file are compared. Exits with 10 if there is a difference.`;
  static override examples = [
    { description: 'Show how ZooKeeper differs from a file', command: '<%= config.bin %> config diff config.yaml' },
    {
      description: 'Read the file from a pipe',
      command: '<%= config.bin %> config export shop | <%= config.bin %> config diff -',
    },
  ];
  static override args = fileArgument;
  static override flags = {
    ...appFlag,
    'ignore-extra': boolean({ summary: 'Ignore keys that are not in the file.' }),
    ...fileFormatFlag,
    ...skipConditionalFlag,
    ...showSecretsFlag,
    ...configurationRootFlag,
  };

  async run(): Promise<DiffResult> {
    const { args, flags } = await this.parse(ConfigDiff);
    const file = await this.readFile(args.file, flags);
    const different = await this.sessions.run(async (session) => {
      const comparison = await this.compare(session, flags.root, file);
      this.reportDenied(comparison.denied);
      reportDeniedTypes(comparison.deniedTypes, this.output);
      const certain = findCertainDifferences(comparison);
      const differences = certain.filter((difference) => !flags['ignore-extra'] || !isExtra(difference));
      this.output.print(await this.describeDifferences(session, differences, flags));
      if (differences.length > 0 && differences.every(isExtra))
        this.output.printInfo(
          'The only differences are keys that are not in the file; use --ignore-extra to ignore them',
        );
      return differences;
    });
    if (different.length > 0) setExitCode('negative');
    return { different: different.map(({ key, kind }) => ({ key, kind })) };
  }
}

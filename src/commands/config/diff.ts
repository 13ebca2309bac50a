import { boolean } from '@oclif/core/flags';
import { ConfigurationCommand } from '../../cli/base/configuration-command.js';
import { configurationRootFlag } from '../../cli/flags/configuration.js';
import { appFlag, fileArgument, fileFormatFlag, showSecretsFlag } from '../../cli/flags/keys.js';
import { isExtra, type KeyDifference } from '../../configuration/index.js';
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
  static override description = `Prints a line for each difference: + for a key that "config apply" would add, ~ for a key with another value, and - for a key that is not in the file and that --prune would remove. The file is read as by "config apply". Only the applications that the file names are compared. Ephemeral znodes and their parents are ignored unless they are in the file. The exit code is 0 if there is no difference, and 10 if there is one.
A key is secret if it is below a znode that not everybody may read. Secret values are compared, but shown only with --show-secrets. The exit code is 9 if something cannot be read.`;
  static override examples = [
    { description: 'Show what "apply" would change', command: '<%= config.bin %> config diff config.yaml' },
    {
      description: 'Read the file from a pipe',
      command: '<%= config.bin %> config export shop | <%= config.bin %> config diff -',
    },
  ];
  static override args = fileArgument;
  static override flags = {
    ...configurationRootFlag,
    ...appFlag,
    ...fileFormatFlag,
    'ignore-extra': boolean({
      summary: 'Ignore keys that are not in the file, as "config apply" does without --prune.',
    }),
    ...showSecretsFlag,
  };

  async run(): Promise<DiffResult> {
    const { args, flags } = await this.parse(ConfigDiff);
    const interpretations = await this.readFile(args.file, flags);
    const different = await this.inSession(flags, async (session) => {
      const comparison = await this.compare(session, flags.root, interpretations);
      this.reportDenied(comparison.denied);
      const differences = comparison.differences.filter((difference) => !flags['ignore-extra'] || !isExtra(difference));
      this.print(await this.describeDifferences(session, differences, flags));
      if (differences.length > 0 && differences.every(isExtra))
        this.printInfo('The only differences are keys that are not in the file; use --ignore-extra to ignore them');
      return differences;
    });
    if (different.length > 0) this.setExitCode('negative');
    return { different: different.map(({ key, kind }) => ({ key, kind })) };
  }
}

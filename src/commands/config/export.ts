import { ConfigurationCommand } from '../../cli/base/configuration-command.js';
import { configurationRootFlag } from '../../cli/flags/config/configuration.js';
import { prefixArgument, showSecretsFlag } from '../../cli/flags/config/keys.js';
import { concealSecrets, exportKeys, type ExportResult } from '../../cli/shared/export-keys.js';
import type { ExitCodeName } from '../../exit-codes.js';

export default class ConfigExport extends ConfigurationCommand<ExportResult> {
  static override exits: readonly ExitCodeName[] = ['zookeeper-unavailable', 'partial', 'denied', 'refused'];
  static override summary = 'Export keys as YAML.';
  static override description = `Prints a consistent snapshot of the keys, in the format that "zkd config apply" reads. Secret values are replaced with !secret, which leaves the key unchanged when you apply the file.`;
  static override examples = [
    { description: 'Export all keys to a file', command: '<%= config.bin %> config export > config.yaml' },
    { description: 'Export one application as JSON', command: '<%= config.bin %> config export shop --json' },
  ];
  static override args = prefixArgument;
  static override flags = { ...showSecretsFlag, ...configurationRootFlag };

  async run(): Promise<ExportResult> {
    const { args, flags } = await this.parse(ConfigExport);
    const { root, 'show-secrets': showsSecrets } = flags;
    const source = await this.sessions.run(async (session) => {
      const configuration = await this.read(session, { root, prefix: args.prefix });
      return showsSecrets ? { configuration, secrets: new Set<string>() } : concealSecrets(session, configuration);
    });
    return exportKeys(source, this.output);
  }
}

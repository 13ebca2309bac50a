import { ConfigurationCommand } from '../../cli/base/configuration-command.js';
import { configurationRootFlag } from '../../cli/flags/config/configuration.js';
import { prefixArgument, showSecretsFlag } from '../../cli/flags/config/keys.js';
import { dataDocument } from '../../cli/render/znode/znode.js';
import { findSecrets, formatYaml } from '../../services/configuration/index.js';
import type { ExitCodeName } from '../../exit-codes.js';

interface ExportedKey {
  readonly key: string;
  /** The value as text, or null if it is binary or secret. */
  readonly value: string | null;
  readonly base64: string | null;
  readonly secret: boolean;
}

interface ExportResult {
  readonly keys: readonly ExportedKey[];
  readonly version: number;
}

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
    const { keys, revision, secrets } = await this.sessions.run(async (session) => {
      const configuration = await this.read(session, { root, prefix: args.prefix });
      const known = configuration.keys;
      const secrets = showsSecrets ? new Set() : await findSecrets(session, { root, keys: [...known.keys()], known });
      return { ...configuration, secrets };
    });
    const values = Array.from(keys.values(), ({ key, value }) => [key, secrets.has(key) ? null : value] as const);
    if (!this.output.isJson) await this.output.writeFile(await formatYaml(new Map(values)));
    const exported = values.map(([key, value]) => {
      const { data, base64 } = value === null ? { data: null, base64: null } : dataDocument(value);
      return { key, value: data, base64, secret: value === null };
    });
    return { keys: exported, version: revision };
  }
}

import { ConfigurationCommand } from '../../cli/base/configuration-command.js';
import { configurationRootFlag } from '../../cli/flags/config/configuration.js';
import { prefixArgument } from '../../cli/flags/config/keys.js';
import { outputFlag } from '../../cli/flags/common/output.js';
import { keyList } from '../../cli/render/config/configuration.js';
import { warnIfChrootIsMissing } from '../../cli/target/missing-chroot.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { cmd } from '../../runtime/text/suggestion.js';

interface LsResult {
  readonly keys: readonly { readonly key: string; readonly version: number; readonly dataLength: number }[];
}

export default class ConfigLs extends ConfigurationCommand<LsResult> {
  static override exits: readonly ExitCodeName[] = ['zookeeper-unavailable', 'partial', 'denied', 'refused'];
  static override summary = 'List configuration keys.';
  static override description = `Lists all keys, or those below PREFIX, sorted by name. To see their values, use "zkd config export".`;
  static override examples = [
    { description: 'List the keys of an application', command: '<%= config.bin %> config ls shop' },
    { description: 'Print only the names, for a pipe', command: '<%= config.bin %> config ls shop/db --output name' },
  ];
  static override args = prefixArgument;
  static override flags = { ...outputFlag, ...configurationRootFlag };

  async run(): Promise<LsResult> {
    const { args, flags } = await this.parse(ConfigLs);
    const { keys } = await this.sessions.run(async (session) => {
      const configuration = await this.read(session, { root: flags.root, prefix: args.prefix });
      if (configuration.keys.size === 0) await warnIfChrootIsMissing(session, this.output);
      return configuration;
    });
    const rows = [...keys.values()];
    const result = { keys: rows.map(({ key, version, value }) => ({ key, version, dataLength: value.length })) };
    await this.output.printList(rows, result, keyList, flags.output);
    this.output.explainIfEmpty(rows, {
      explanation: 'No keys were found. They may be below another prefix or --root',
      next: cmd`zkd config set APP/KEY VALUE`,
    });
    return result;
  }
}

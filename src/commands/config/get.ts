import { string } from '@oclif/core/flags';
import { configurationRootFlag } from '../../cli/flags/config/configuration.js';
import { keyArguments } from '../../cli/flags/config/keys.js';
import { isApplication, joinKey } from '../../cli/input/key-operands.js';
import { dataDocument, renderHex, isPrintable } from '../../cli/render/znode/znode.js';
import { ConfigurationCommand } from '../../cli/base/configuration-command.js';
import { concealSecrets, exportKeys, type ExportResult } from '../../cli/shared/export-keys.js';
import { warnIfChrootIsMissing } from '../../cli/target/missing-chroot.js';
import { isFolder, readConfiguration, selectKey, type ConfigurationKey } from '../../services/configuration/index.js';
import { hasReason } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { cmd } from '../../runtime/text/suggestion.js';

interface GetResult {
  readonly key: string;
  /** The value as text, or null if it is binary. */
  readonly value: string | null;
  /** The value in base64 if it is binary, otherwise null. */
  readonly base64: string | null;
  readonly version: number;
  readonly mtime: string;
}

/** The result for a key that does not exist. */
interface DefaultValue {
  readonly key: string;
  readonly value: string;
  readonly base64: null;
  readonly version: null;
  readonly mtime: null;
  readonly default: true;
}

/** Whether a template has fields, but none of those that list the keys of an application. */
const asksForOneKey = (fields: readonly string[]): boolean =>
  fields.length > 0 && !fields.includes('keys') && !fields.includes('collections');

export default class ConfigGet extends ConfigurationCommand<GetResult | DefaultValue | ExportResult> {
  static override exits: readonly ExitCodeName[] = [
    'not-found',
    'zookeeper-unavailable',
    'partial',
    'denied',
    'refused',
  ];
  static override summary = 'Print the value of a key, or the keys of an application.';
  static override description = `Prints the value byte for byte, even if the key is secret. On a terminal, a binary value is shown in hexadecimal.
For an application without a value of its own, it prints the keys as "zkd config export" does, and conceals secret values.`;
  static override examples = [
    { description: 'Store a value in a shell variable', command: 'url=$(<%= config.bin %> config get shop/db.url)' },
    { description: 'Print the keys of an application', command: '<%= config.bin %> config get shop' },
    {
      description: 'Print 5 if the key does not exist',
      command: '<%= config.bin %> config get shop pool.size --default 5',
    },
    {
      description: 'Also print the version, for "zkd config set --version"',
      command: '<%= config.bin %> config get shop.db.url --json',
    },
  ];
  static override args = keyArguments;
  static override flags = {
    default: string({
      helpValue: 'VALUE',
      summary: 'Value to print if the key does not exist. An outage or a denial is still an error.',
    }),
    ...configurationRootFlag,
  };

  async run(): Promise<GetResult | DefaultValue | ExportResult> {
    const { args, flags } = await this.parse(ConfigGet);
    const { root } = flags;
    const key = joinKey(args.key, args.subkey, [cmd`zkd config get ${args.key.split('/', 1)}`]);
    const mayListKeys = isApplication(key) && flags.default === undefined && !asksForOneKey(this.templateFields);
    try {
      const found = await this.sessions.run(async (session, signal) => {
        if (flags.default !== undefined) await warnIfChrootIsMissing(session, this.output);
        const configuration = await readConfiguration(session, { root, prefix: key, signal });
        if (!mayListKeys || !isFolder(configuration, key)) return selectKey(configuration, key);
        this.reportDenied(configuration.denied);
        return concealSecrets(session, configuration);
      });
      return await ('configuration' in found ? exportKeys(found, this.output) : this.#printKey(found));
    } catch (error) {
      if (flags.default === undefined || !hasReason(error, 'no-key')) throw error;
      await this.#printValue(Buffer.from(flags.default));
      return { key, value: flags.default, base64: null, version: null, mtime: null, default: true };
    }
  }

  async #printKey({ key, value, version, mtime }: ConfigurationKey): Promise<GetResult> {
    await this.#printValue(value);
    const { data, base64 } = dataDocument(value);
    return { key, value: data, base64, version, mtime };
  }

  async #printValue(value: Buffer): Promise<void> {
    if (this.output.isJson) return;
    const { stdout } = this.context;
    if (stdout.isTTY === true && !isPrintable(value)) {
      this.output.print(renderHex(value));
      return;
    }
    await this.output.writeFile(value);
    // End the line for the shell's prompt, but on stderr, so that the value itself stays unchanged.
    if (stdout.isTTY === true && value.length > 0 && value.at(-1) !== 0x0a) this.output.printInfo('');
  }
}

import { string as stringArg } from '@oclif/core/args';
import { string } from '@oclif/core/flags';
import { configurationRootFlag } from '../../cli/flags/config/configuration.js';
import { keyArgument } from '../../cli/flags/config/keys.js';
import { joinKey } from '../../cli/input/key-operands.js';
import { dataDocument, renderHex, isPrintable } from '../../cli/render/znode/znode.js';
import { SessionCommand } from '../../cli/base/session-command.js';
import { warnIfChrootIsMissing } from '../../cli/target/missing-chroot.js';
import { getKey } from '../../services/configuration/index.js';
import { hasReason } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';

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

export default class ConfigGet extends SessionCommand<GetResult | DefaultValue> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'zookeeper-unavailable', 'denied', 'refused'];
  static override summary = 'Print the value of a key.';
  static override description = `Prints the value byte for byte, even if the key is secret. On a terminal, a binary value is shown in hexadecimal.`;
  static override examples = [
    { description: 'Store a value in a shell variable', command: 'url=$(<%= config.bin %> config get shop/db.url)' },
    {
      description: 'Print 5 if the key does not exist',
      command: '<%= config.bin %> config get shop pool.size --default 5',
    },
    {
      description: 'Also print the version, for "zkd config set --version"',
      command: '<%= config.bin %> config get shop.db.url --json',
    },
  ];
  static override args = {
    ...keyArgument,
    subkey: stringArg({ description: 'Rest of the key, if KEY is only the application.', ignoreStdin: true }),
  };
  static override flags = {
    default: string({
      helpValue: 'VALUE',
      summary: 'Value to print if the key does not exist. An outage or a denial is still an error.',
    }),
    ...configurationRootFlag,
  };

  async run(): Promise<GetResult | DefaultValue> {
    const { args, flags } = await this.parse(ConfigGet);
    const { root } = flags;
    const key = joinKey(args.key, args.subkey);
    try {
      const found = await this.sessions.run(async (session, signal) => {
        if (flags.default !== undefined) await warnIfChrootIsMissing(session, this.output);
        return getKey(session, { root, key, signal });
      });
      const { value, version, mtime } = found;
      await this.#printValue(value);
      const { data, base64 } = dataDocument(value);
      return { key: found.key, value: data, base64, version, mtime };
    } catch (error) {
      if (flags.default === undefined || !hasReason(error, 'no-key')) throw error;
      await this.#printValue(Buffer.from(flags.default));
      return { key, value: flags.default, base64: null, version: null, mtime: null, default: true };
    }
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

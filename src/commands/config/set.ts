import { boolean } from '@oclif/core/flags';
import { configurationRootFlag } from '../../cli/flags/config/configuration.js';
import { advanced } from '../../cli/flags/common/help-group.js';
import { dryRunFlag, protectionYesFlag } from '../../cli/flags/common/confirm.js';
import { repeatedValues } from '../../cli/flags/common/repeated.js';
import { unparsedKeyArgument, valueArgument } from '../../cli/flags/config/keys.js';
import { dataFlag, readData, versionFlag } from '../../cli/flags/znode/znode.js';
import { ConfigurationCommand, type ChangeDocument } from '../../cli/base/configuration-command.js';
import { readAssignments } from '../../cli/input/key-operands.js';
import { renderChangedKey } from '../../cli/render/config/configuration.js';
import { findSecrets, parseKey } from '../../services/configuration/index.js';
import { ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';

interface ValueFlags {
  readonly file?: string;
  readonly trim: boolean;
  readonly version?: number;
}

export default class ConfigSet extends ConfigurationCommand<ChangeDocument> {
  static override exits: readonly ExitCodeName[] = ['conflict', 'zookeeper-unavailable', 'denied', 'refused'];
  static override takesText = true;
  static override changes = true;
  static override summary = 'Set the value of one or several keys.';
  static override usage = 'config set (KEY [VALUE] | APP KEY=VALUE...)';
  static override description = `A key starts with the name of its application; dots or slashes separate its parts. The value is stored byte for byte, including a trailing newline from stdin or a file. With KEY=VALUE, all keys are written or none.
A key keeps the type that a JSON or YAML file gave it, or becomes a string if the value does not fit. Pass a secret on stdin or with --file, because other users can see the arguments of a command.`;
  static override examples = [
    { description: 'Set a key', command: '<%= config.bin %> config set shop/db.url jdbc:postgresql://db/shop' },
    {
      description: 'Set several keys of an application at once',
      command: '<%= config.bin %> config set shop LOG_LEVEL=debug pool.size=10',
    },
    {
      description: 'Read a secret or a binary value from a file',
      command: '<%= config.bin %> config set shop/logo --file logo.png',
    },
  ];
  static override args = { ...unparsedKeyArgument, ...valueArgument };
  static override flags = {
    ...dataFlag('ZKD_CONFIG_FILE'),
    trim: boolean({ summary: 'Remove the trailing newline from stdin or the file.' }),
    ...versionFlag('the key'),
    ...dryRunFlag,
    ...advanced({ ...configurationRootFlag, ...protectionYesFlag }),
  };

  async run(): Promise<ChangeDocument> {
    const { args, flags } = await this.parse(ConfigSet);
    const { root, version } = flags;
    const words = repeatedValues(args.value);
    const assignments = readAssignments(args.key, words, flags.file !== undefined);
    if (assignments) this.#checkAssignmentFlags(assignments.size);
    const values: ReadonlyMap<string, string | Buffer> =
      assignments ?? (await this.#readSingleKey(parseKey(args.key), words[0], flags));
    const changes = Array.from(values, ([key, value]) => ({ key, value: Buffer.from(value), expected: version }));
    const keys = [...values.keys()];
    return this.sessions.run(async (session) => {
      const [secret] = isFromStream(words[0]) ? [] : await findSecrets(session, { root, keys });
      if (secret !== undefined) throw exposedSecretError(secret, flagsToRepeat(flags));
      const result = await this.change(session, { root, changes });
      const changedKeys = new Map(result.changed.map((changed) => [changed.key, changed]));
      for (const key of keys) {
        const changed = changedKeys.get(key);
        this.output.summarize(changed ? renderChangedKey(changed, result.dryRun) : `${key}: already has this value`);
      }
      return result;
    });
  }

  #checkAssignmentFlags(keyCount: number): void {
    if (this.invocation.isExplicit('file')) throw new ZkdError('usage', '--file cannot be used with KEY=VALUE');
    if (keyCount > 1 && this.invocation.isExplicit('version'))
      throw new ZkdError('usage', '--version cannot be used with several keys: each key has its own version');
  }

  async #readSingleKey(key: string, argument: string | undefined, flags: ValueFlags): Promise<Map<string, Buffer>> {
    return new Map([[key, await this.#readValue(key, argument, flags)]]);
  }

  /** Returns the value of a single key, from its argument, stdin or a file. */
  async #readValue(key: string, argument: string | undefined, flags: ValueFlags): Promise<Buffer> {
    const input = await readData(
      { data: argument, file: flags.file, isFileExplicit: this.invocation.isExplicit('file') },
      this.context.stdin,
    );
    if (input === undefined) throw missingValueError(key, flagsToRepeat(flags));
    if (!isFromStream(argument)) return input;
    if (flags.trim) return withoutLineBreak(input);
    // Editors and "echo" add a trailing line break. In a password it is rarely intended, and would make logins fail for
    // no visible reason.
    if (isSingleLine(input)) this.output.printInfo('The value ends with a line break; use --trim to remove it');
    return input;
  }
}

const isFromStream = (argument: string | undefined): boolean => argument === undefined || argument === '-';

const LINE_FEED = 0x0a;
const CARRIAGE_RETURN = 0x0d;

function withoutLineBreak(value: Buffer): Buffer {
  if (value.at(-1) !== LINE_FEED) return value;
  const lineBreakLength = value.at(-2) === CARRIAGE_RETURN ? 2 : 1;
  return value.subarray(0, -lineBreakLength);
}

/**
 * Whether the value is a single line that ends with a line break. Values with several lines do not count, because their
 * final line break is usually intended.
 */
const isSingleLine = (value: Buffer): boolean => value.length > 1 && value.indexOf(LINE_FEED) === value.length - 1;

/** Returns the flags that a suggestion has to repeat, so that the command keeps its meaning. */
function flagsToRepeat(flags: ValueFlags): string[] {
  return [
    ...(flags.version === undefined ? [] : ['--version', String(flags.version)]),
    ...(flags.trim ? ['--trim'] : []),
  ];
}

function missingValueError(key: string, repeatedFlags: readonly string[]): ZkdError {
  // In KEY=VALUE, the value may be a password.
  const [name = key] = key.split('=');
  return new ZkdError('usage', 'No value was specified: pass VALUE, - for stdin, or --file', {
    suggestions: [
      cmd`zkd config set ${name} VALUE ${repeatedFlags}`,
      cmd`zkd config set ${name} --file FILE ${repeatedFlags}`,
    ],
  });
}

function exposedSecretError(key: string, repeatedFlags: readonly string[]): ZkdError {
  const risk =
    'Other users can read the arguments of a command, and your shell may store them: treat this value as exposed, and choose a new one';
  return new ZkdError('refused', `"${key}" is secret, but its value was passed as an argument. ${risk}`, {
    suggestions: [
      advice`${cmd`zkd config set ${key} - ${repeatedFlags}`} <FILE`,
      cmd`zkd config set ${key} --file FILE ${repeatedFlags}`,
    ],
    details: { key, flag: '--file' },
  });
}

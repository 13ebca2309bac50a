import { boolean } from '@oclif/core/flags';
import { configurationRootFlag } from '../../cli/flags/config/configuration.js';
import { advanced } from '../../cli/flags/common/help-group.js';
import { dryRunFlag, protectionYesFlag } from '../../cli/flags/common/confirm.js';
import { keyArgument, valueArgument } from '../../cli/flags/config/keys.js';
import { dataFlag, readData, versionFlag } from '../../cli/flags/znode/znode.js';
import { ConfigurationCommand, type ChangeDocument } from '../../cli/base/configuration-command.js';
import { renderChangedKey } from '../../cli/render/configuration.js';
import { findSecrets } from '../../services/configuration/index.js';
import { ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';

export default class ConfigSet extends ConfigurationCommand<ChangeDocument> {
  static override exits: readonly ExitCodeName[] = ['conflict', 'zookeeper-unavailable', 'denied', 'refused'];
  static override takesText = true;
  static override changes = true;
  static override summary = 'Set the value of a key.';
  static override description = `A key starts with the name of its application; dots or slashes separate its parts. The value is stored byte for byte, including a trailing newline from stdin or a file.
Pass a secret on stdin or with --file, because other users can see the arguments of a command.`;
  static override examples = [
    { description: 'Set a key', command: '<%= config.bin %> config set shop/db.url jdbc:postgresql://db/shop' },
    {
      description: 'Read a secret or a binary value from a file',
      command: '<%= config.bin %> config set shop/logo --file logo.png',
    },
  ];
  static override args = { ...keyArgument, ...valueArgument };
  static override flags = {
    ...dataFlag('ZKD_CONFIG_FILE'),
    trim: boolean({ summary: 'Remove the trailing newline from stdin or the file.' }),
    ...versionFlag('the key'),
    ...dryRunFlag,
    ...advanced({ ...configurationRootFlag, ...protectionYesFlag }),
  };

  async run(): Promise<ChangeDocument> {
    const { args, flags } = await this.parse(ConfigSet);
    const { key, value: argument } = args;
    const { root, version } = flags;
    const repeatedFlags = flagsToRepeat(flags);
    const input = await readData(
      { data: argument, file: flags.file, isFileExplicit: this.invocation.isExplicit('file') },
      this.context.stdin,
    );
    if (input === undefined) {
      // In KEY=VALUE, the value may be a password.
      const [name = key] = key.split('=');
      throw new ZkdError('usage', 'No value was specified: pass VALUE, - for stdin, or --file', {
        suggestions: [
          cmd`zkd config set ${name} VALUE ${repeatedFlags}`,
          cmd`zkd config set ${name} --file FILE ${repeatedFlags}`,
        ],
      });
    }
    const isFromStream = argument === undefined || argument === '-';
    const value = isFromStream && flags.trim ? withoutLineBreak(input) : input;
    // Editors and "echo" add a trailing line break. In a password it is rarely intended, and would make logins fail for
    // no visible reason.
    if (isFromStream && !flags.trim && isSingleLine(input))
      this.output.printInfo('The value ends with a line break; use --trim to remove it');
    return this.sessions.run(async (session) => {
      if (!isFromStream) {
        const secrets = await findSecrets(session, { root, keys: [key] });
        if (secrets.size > 0) throw exposedSecretError(key, repeatedFlags);
        const intendedKey = guessIntendedKey(key, argument);
        if (intendedKey !== undefined)
          this.output.printWarning(
            advice`The whole argument is the value of the key "${key}". If you mean the key "${intendedKey}", run: ${cmd`zkd config set ${intendedKey} VALUE ${repeatedFlags}`}`,
          );
      }
      const result = await this.change(session, { root, changes: [{ key, value, expected: version }] });
      const [changed] = result.changed;
      this.output.summarize(changed ? renderChangedKey(changed, result.dryRun) : `${key}: already has this value`);
      return result;
    });
  }
}

/** Returns `APP/NAME` for the arguments `APP NAME=VALUE`. The padding of a Base64 value is no assignment. */
function guessIntendedKey(key: string, value: string): string | undefined {
  const name = /^[\w-]+(?:[./][\w-]+)*(?==[^=])/.exec(value)?.[0];
  return name === undefined || key.includes('/') ? undefined : `${key}/${name}`;
}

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
function flagsToRepeat(flags: { version?: number; trim: boolean }): string[] {
  return [
    ...(flags.version === undefined ? [] : ['--version', String(flags.version)]),
    ...(flags.trim ? ['--trim'] : []),
  ];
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

/** Flags for writing a file: its permissions and owner, and the commands to run before and after. */
import { custom, string } from '@oclif/core/flags';
import {
  checkFile,
  resolveOwner,
  runReloadCommand,
  sendReloadSignal,
  type OutputFile,
  type FileCommand,
} from '../../../services/configuration/index.js';
import { invalidValue, ZkdError } from '../../../errors.js';
import { advanced } from '../common/help-group.js';
import { parseSignal } from '../../../runtime/process/signal-number.js';
import { hookTimeoutFlag } from '../common/unattended.js';

export const outFileFlags = {
  out: string({ helpValue: 'FILE', summary: 'File to write. [default: stdout]' }),
  check: string({
    env: 'ZKD_CONFIG_CHECK',
    helpValue: 'COMMAND',
    summary: 'Shell command that validates the new file, $ZKD_RENDERED.',
  }),
  exec: string({
    helpValue: 'COMMAND',
    summary: 'Shell command to run after the file has changed.',
  }),
  ...advanced({
    mode: custom<number>({
      env: 'ZKD_CONFIG_MODE',
      helpValue: 'MODE',
      parse: async (input) => parseMode(input),
      summary: 'Permissions of the file, such as 0640. [default: unchanged, or 0600 for a new file]',
    })(),
    owner: string({ env: 'ZKD_CONFIG_OWNER', helpValue: 'USER[:GROUP]', summary: 'Owner of the file.' }),
    signal: custom<NodeJS.Signals>({
      helpValue: 'SIGNAL',
      parse: async (input) => parseSignal(input),
      summary: 'Signal to send to the process in --pid-file after the file has changed.',
      exclusive: ['exec'],
    })(),
    'pid-file': string({ helpValue: 'FILE', summary: 'File with the process ID for --signal.' }),
    ...hookTimeoutFlag('--check or --exec'),
  }),
};

/** Parsed values of {@link outFileFlags}. */
export interface OutFileFlagValues {
  readonly mode?: number;
  readonly owner?: string;
  readonly check?: string;
  readonly exec?: string;
  readonly signal?: NodeJS.Signals;
  readonly 'pid-file'?: string;
}

/**
 * Returns how to write the output file. `context.signal` aborts the commands that run before and after the write.
 * Rejects with `usage` if the owner does not exist, or if `--signal` is used without `--pid-file`.
 */
export async function filePlacementOf(
  path: string,
  { mode, owner, check, exec, signal: name, 'pid-file': pidFile }: OutFileFlagValues,
  context: Omit<FileCommand, 'command'>,
): Promise<OutputFile> {
  if (name !== undefined && pidFile === undefined) {
    throw new ZkdError('usage', '--signal requires --pid-file FILE, the file with the process ID');
  }
  return {
    path,
    mode,
    owner: owner === undefined ? undefined : await resolveOwner(owner),
    ...(check !== undefined && { check: (staged) => checkFile(staged, path, { ...context, command: check }) }),
    ...(exec !== undefined && { reload: () => runReloadCommand(path, { ...context, command: exec }) }),
    ...(name !== undefined && pidFile !== undefined && { reload: () => sendReloadSignal(path, { name, pidFile }) }),
  };
}

/** Parses octal permissions; throws `usage` for anything else. */
export function parseMode(input: string): number {
  if (/^[0-7]{3,4}$/.test(input)) return Number.parseInt(input, 8);
  throw invalidValue('Mode', input, 'three or four octal digits, such as 0640');
}

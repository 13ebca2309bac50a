/** Helpers for running the user's own ssh, which zkd uses for engines and for tunnels (ADR 12). */
import { runHelper } from './run-helper.js';

export interface SshLogin {
  readonly host: string;
  readonly port?: number;
  readonly user?: string;
}

const CONFIGURATION_TIMEOUT_MS = 5000;

/** Overrides the user's settings that would alter the data: a terminal, and the output of a local command. */
export const SSH_PIPE_OPTIONS: readonly string[] = ['-oRequestTTY=no', '-oPermitLocalCommand=no'];
/** Also overrides the user's remote command, for logins in which zkd runs its own. */
export const SSH_COMMAND_OPTIONS: readonly string[] = [...SSH_PIPE_OPTIONS, '-oRemoteCommand=none'];

/** Matches ssh as the program of a shell command. A later word may be a subcommand, as in `tsh ssh`. */
const LEADING_SSH = /^\s*(?:\w+=\S*\s+)*(?:[^\s=]*\/)?ssh(?=\s)/;

/** Adds options to a shell command of the user, if its program is ssh. Pure. */
export function addSshOptions(command: string, options: readonly string[]): string {
  return command.replace(LEADING_SSH, (program) => [program, ...options].join(' '));
}

/** Returns the login arguments for ssh(1). */
export function sshLoginArgs({ host, port, user }: SshLogin): string[] {
  const login = [...(user === undefined ? [] : ['-l', user]), ...(port === undefined ? [] : ['-p', String(port)])];
  return [...login, '--', host];
}

/** Returns the settings that ssh would use, by lower-case name, or none if it fails. It does not connect. */
export async function readSshSettings(login: SshLogin, env = process.env): Promise<ReadonlyMap<string, string>> {
  const { stdout } = await runHelper(['ssh', '-G', ...sshLoginArgs(login)], {
    timeoutMs: CONFIGURATION_TIMEOUT_MS,
    env,
  });
  return new Map(Array.from(stdout.matchAll(/^(\S+) (.+)$/gm), ([, name = '', value = '']) => [name, value]));
}

/**
 * Shortens ssh's error output to one line. Messages about host keys are replaced, because ssh prints them as a large
 * banner, with advice that applies only to users who run `ssh` themselves. Pure.
 */
export function summarizeSshError(stderr: string): string {
  if (/REMOTE HOST IDENTIFICATION HAS CHANGED/.test(stderr))
    return 'its host key has changed: this may be a different machine';
  if (/Host key verification failed|No \S+ host key is known/.test(stderr)) return 'its host key is unknown';
  const lines = stderr.split(/\r?\n/).map((line) => line.trim());
  return lines.filter((line) => line !== '' && !/^(Warning: Permanently added|Pseudo-terminal)/.test(line)).join('; ');
}

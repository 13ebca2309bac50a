import { findWorkingFolder } from './working-folder.js';

interface HelperOptions {
  readonly input?: string;
  readonly timeoutMs: number;
  readonly env?: NodeJS.ProcessEnv;
  /** When this signal aborts, the program is terminated. The outcome is then `failed`. */
  readonly signal?: AbortSignal;
}

/**
 * Runs a helper program and waits until it exits. Never rejects, because an error would contain the output, which may
 * be a secret.
 */
export async function runHelper(
  [program, ...args]: readonly [string, ...string[]],
  { input = '', timeoutMs, env = process.env, signal }: HelperOptions,
): Promise<{ readonly stdout: string; readonly outcome: 'done' | 'failed' | 'not-installed' }> {
  const { execa } = await import('execa');
  const { stdout, failed, code } = await execa(program, args, {
    input,
    // execa cannot start a program from a folder that has been deleted.
    cwd: findWorkingFolder(),
    timeout: timeoutMs,
    env,
    extendEnv: false,
    reject: false,
    cleanup: false,
    cancelSignal: signal,
  });
  if (code === 'ENOENT') return { stdout: '', outcome: 'not-installed' };
  return { stdout, outcome: failed ? 'failed' : 'done' };
}

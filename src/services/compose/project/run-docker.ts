/** Runs the docker CLI on the engine that zkd uses. */
import { addAbortListener, once } from 'node:events';
import type { EngineEndpoint } from '../../../engine/index.js';
import { GuardedProcess } from '../../../runtime/process/guarded-process.js';

export interface DockerOptions {
  readonly engine: { readonly endpoint: EngineEndpoint };
  readonly env: NodeJS.ProcessEnv;
  readonly signal: AbortSignal;
}

export interface DockerResult {
  readonly hasSucceeded: boolean;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs docker with an empty input. It ends with zkd, so that it cannot change a project while the next run does. */
export async function runDocker(args: readonly string[], options: DockerOptions): Promise<DockerResult> {
  const { engine, env, signal } = options;
  signal.throwIfAborted();
  // The guard sets LC_ALL, but a compose file may pass the user's value to a container.
  const locale = env['LC_ALL'] === undefined ? ['-u', 'LC_ALL'] : [`LC_ALL=${env['LC_ALL']}`];
  const guarded = new GuardedProcess(['env', ...locale, 'docker', ...engineFlags(engine.endpoint), ...args], { env });
  const { child } = guarded;
  const stdout: string[] = [];
  const stderr: string[] = [];
  child.stdout.setEncoding('utf8').on('data', (text: string) => stdout.push(text));
  child.stderr.setEncoding('utf8').on('data', (text: string) => stderr.push(text));
  child.stdin.destroy();
  using listener = addAbortListener(signal, () => void guarded.stop());
  await once(child, 'close');
  signal.throwIfAborted();
  return { hasSucceeded: child.exitCode === 0, stdout: stdout.join(''), stderr: stderr.join('') };
}

/** Returns the flags with which docker selects this engine. A context also has certificates and a builder. */
export function engineFlags({ source, url }: EngineEndpoint): string[] {
  const context = /^context "([^"]+)"/.exec(source)?.[1];
  if (context !== undefined) return ['--context', context];
  const tls = url.startsWith('https:') ? ['--tlsverify'] : [];
  return ['--host', url.replace(/^https?:/, 'tcp:'), ...tls];
}

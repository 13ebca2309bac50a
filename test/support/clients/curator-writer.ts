/** Runs curator/Writer.java on this host. It creates numbered znodes until its stdin is closed. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { beforeAll, expect } from 'vitest';
import { retryUntil } from '../../../src/runtime/async/retry-until.js';
import { JARS, javaClasses } from './java-classes.js';
import type { useEnsembles } from '../scenario.js';

const SOURCE = fileURLToPath(new URL('curator/Writer.java', import.meta.url));

export interface Writer {
  readonly lines: readonly string[];
  readonly acknowledged: () => number;
  readonly connection: () => string;
  /** Closes its stdin, waits for it to exit, and checks that exactly the acknowledged writes exist. */
  end(): Promise<void>;
}

export interface WriterRequest {
  readonly connect: string;
  readonly tracker: 'tracker' | 'no-tracker';
  readonly root: string;
  /** A file that replaces /etc/hosts for the writer, in a private mount namespace. */
  readonly hosts?: string;
  /** The lines of a user's `java.properties`. */
  readonly properties?: string;
}

/** Compiles the writer before the tests of a file, and returns a way to start it. Writers are killed after the file. */
export function useWriters({ defer }: Pick<ReturnType<typeof useEnsembles>, 'defer'>) {
  let classes = '';
  beforeAll(async () => {
    classes = await javaClasses(SOURCE);
  });
  return {
    start: ({ connect, tracker, root, hosts, properties = '' }: WriterRequest): Writer => {
      const jvm = ['-Xmx128m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-cp', `${classes}:${JARS}`];
      const java = [
        'java',
        ...jvm,
        ...properties
          .split('\n')
          .filter(Boolean)
          .map((line) => `-D${line}`),
        'Writer',
        connect,
        tracker,
        root,
      ];
      const command =
        hosts === undefined
          ? java
          : ['unshare', '--mount', 'sh', '-c', 'mount --bind "$0" /etc/hosts && exec "$@"', hosts, ...java];
      const child = spawn(command[0] ?? '', command.slice(1), { stdio: ['pipe', 'pipe', 'pipe'] });
      const closed = once(child, 'close');
      defer(async () => child.kill('SIGKILL'));
      const lines: string[] = [];
      let stderr = '';
      child.stderr.on('data', (chunk: Buffer) => (stderr = (stderr + chunk.toString()).slice(-4000)));
      createInterface({ input: child.stdout }).on('line', (line) => lines.push(line));
      return {
        lines,
        acknowledged: () => numbers(lines, 'ACK').length,
        connection: () =>
          lines
            .filter((line) => line.startsWith('CONNECT '))
            .at(-1)
            ?.slice('CONNECT '.length) ?? '',
        async end() {
          child.stdin.end();
          const [code] = (await closed) as [number | null];
          expect(code, stderr).toBe(0);
          expect(lines.at(-1)).toBe('END');
          const acknowledged = numbers(lines, 'ACK');
          expect(acknowledged).toEqual(acknowledged.map((_, index) => index + 1));
          expect(new Set(numbers(lines, 'FOUND'))).toEqual(new Set(acknowledged));
        },
      };
    },
  };
}

const numbers = (lines: readonly string[], word: string): number[] =>
  lines.filter((line) => line.startsWith(`${word} `)).map((line) => Number(line.split(' ')[1]));

/** Waits up to a minute for a condition, and throws with its description otherwise. */
export async function until(description: string, holds: () => boolean): Promise<void> {
  const held = await retryUntil(async () => (holds() ? true : undefined), { timeoutMs: 60_000, intervalMs: 50 });
  if (!held) throw new Error(`never: ${description}`);
}

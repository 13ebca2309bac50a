/** Java services that use Curator's service discovery. One process of curator/Discovery.java serves a whole file. */
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { JARS, javaClasses } from './java-classes.js';
import type { Ensembles } from '../scenario.js';

const SOURCE = fileURLToPath(new URL('curator/Discovery.java', import.meta.url));
const JVM = ['-Xmx128m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-cp'];

export interface JavaServices {
  /** Returns `ID ADDRESS PORT` for each instance, as a service with this payload class finds them. */
  list(payload: 'Object' | 'Void' | 'Map', service: string): Promise<string[]>;
  /** Returns the URI of each instance, as Spring Cloud builds it. */
  uris(service: string): Promise<string[]>;
  /** Registers an instance, which lasts until `end` is called. */
  register(service: string, id: string, address: string, port: number): Promise<void>;
  end(): Promise<void>;
}

/**
 * Compiles the program, which is slow enough to run in parallel with other setup. Returns a function that starts it for
 * the registry at `/docker`.
 */
export async function compileJavaServices({
  defer,
}: Pick<Ensembles, 'defer'>): Promise<(connect: string) => JavaServices> {
  const classes = await javaClasses(SOURCE);
  return (connect) => {
    const args = [...JVM, `${classes}:${JARS}`, 'Discovery', connect, '/docker'];
    const child = spawn('java', args, { stdio: ['pipe', 'pipe', 'ignore'] });
    defer(async () => child.kill('SIGKILL'));
    const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
    const sendCommand = async (...words: (string | number)[]): Promise<string[]> => {
      child.stdin.write(`${words.join(' ')}\n`);
      const results: string[] = [];
      for (;;) {
        const { value, done } = await lines.next();
        if (done === true) throw new Error(`the Java program has ended at "${words.join(' ')}"`);
        if (value === 'END') return results;
        results.push(value.replace('FOUND ', ''));
      }
    };
    return {
      list: (payload, service) => sendCommand('list', payload, service),
      uris: (service) => sendCommand('uris', 'Void', service),
      async register(service, id, address, port) {
        await sendCommand('register', 'Void', service, id, address, port);
      },
      async end() {
        await sendCommand('end');
      },
    };
  };
}

/**
 * Runs the built `zkd` inside this process, with the same files and entry point as `bin/run.js`, at a tenth of the cost
 * of a child process. Each run reloads its modules and has its own `process` and `console`, so concurrent runs have
 * separate arguments, streams, environments and exit codes.
 *
 * Unlike a child process, a run receives no signals, and programs that it starts with inherited streams write to the
 * streams of the test.
 */
import { Console } from 'node:console';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { Readable, Writable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { Script } from 'node:vm';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const DIST = join(ROOT, 'dist/');
const RUN = join(ROOT, 'bin/run.js');

/** The parameters of the function that wraps each module. */
const WRAPPER_PARAMETERS = ['exports', 'require', 'module', '__filename', '__dirname', 'process', 'console'] as const;
type Run = (...wrapperArgs: unknown[]) => void;
type Load = (file: string) => Record<string, unknown>;

const compiled = new Map<string, Run>();

function compile(file: string): Run {
  const known = compiled.get(file);
  if (known) return known;
  const source = `(function (${WRAPPER_PARAMETERS.join(', ')}) {${readFileSync(file, 'utf8')}\n})`;
  const run = new Script(source, { filename: file }).runInThisContext() as Run;
  compiled.set(file, run);
  return run;
}

/** Returns a module loader that substitutes these objects for the global `process` and `console`. */
function createLoader(ownProcess: NodeJS.Process, ownConsole: Console): Load {
  const modules = new Map<string, { exports: Record<string, unknown> }>();
  const load: Load = (file) => {
    const known = modules.get(file);
    if (known) return known.exports;
    const module = { exports: {}, filename: file };
    modules.set(file, module);
    const requireOther = createRequire(file);
    const require = (id: string): unknown => {
      if (/^(node:)?process$/.test(id)) return ownProcess;
      const path = id.startsWith('.') ? join(dirname(file), id) : id;
      return path.startsWith(DIST) ? load(path) : requireOther(id);
    };
    const wrapperArgs = [
      module.exports,
      Object.assign(require, requireOther),
      module,
      file,
      dirname(file),
      ownProcess,
      ownConsole,
    ];
    compile(file).call(module.exports, ...wrapperArgs);
    return module.exports;
  };
  return load;
}

/** Collects output until the command exits. */
class Sink extends Writable {
  isOver = false;
  readonly #chunks: Buffer[] = [];

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: () => void): void {
    if (!this.isOver) this.#chunks.push(chunk);
    done();
  }

  /** The output without the final line break, as execa returns it. */
  get text(): string {
    return Buffer.concat(this.#chunks)
      .toString()
      .replace(/\r?\n$/, '');
  }
}

export interface InProcessResult {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs `zkd <args>` to completion. `env` replaces the environment of this process. */
export async function runInProcess(
  args: readonly string[],
  env: Readonly<Record<string, string | undefined>>,
  input: string | Readable = '',
): Promise<InProcessResult> {
  const stdout = new Sink();
  const stderr = new Sink();
  let markExited = (): void => undefined;
  const exited = new Promise<void>((resolve) => (markExited = resolve));
  const own: Record<PropertyKey, unknown> = {
    argv: [process.execPath, RUN, ...args],
    env: Object.fromEntries(Object.entries(env).filter(([, value]) => value !== undefined)),
    stdin: typeof input === 'string' ? Readable.from(input === '' ? [] : [Buffer.from(input)]) : input,
    stdout,
    stderr,
    exitCode: undefined,
    exit(code?: number) {
      if (!stdout.isOver) own['exitCode'] = code ?? own['exitCode'];
      stdout.isOver = stderr.isOver = true;
      markExited();
      throw new Error('zkd has ended');
    },
  };
  const ownProcess = new Proxy(process, {
    get(target, name) {
      if (Object.hasOwn(own, name)) return own[name];
      const value: unknown = Reflect.get(target, name);
      // Keeps the function's own properties, such as `hrtime.bigint`.
      return typeof value === 'function' ? (Object.assign(value.bind(target), value) as unknown) : value;
    },
    set(_target, name, value) {
      own[name] = value;
      return true;
    },
  });
  const program = createLoader(ownProcess, new Console(stdout, stderr))(join(DIST, 'main.js')) as {
    execute(args: readonly string[]): Promise<unknown>;
  };
  // A rejection here is the error that `exit` throws to stop the command.
  const ended = program.execute(args).catch(() => exited);
  await Promise.race([ended, exited]);
  return { exitCode: Number(own['exitCode'] ?? 0), stdout: stdout.text, stderr: stderr.text };
}

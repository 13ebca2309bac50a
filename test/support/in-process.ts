/**
 * Runs the built `zkd` inside this process: the same files and the same entry point as `bin/run.js`, at a tenth of a
 * process's cost. Each run loads its modules afresh and has a `process` and a `console` of its own, so that arguments,
 * streams, environment and exit code are those of one command, also where several run at once.
 *
 * It is no process: signals do not reach it, and programs that it starts with inherited streams write where the test
 * does.
 */
import { Console } from 'node:console';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { Readable, Writable } from 'node:stream';
import { pathToFileURL } from 'node:url';
import { fileURLToPath } from 'node:url';
import { Script } from 'node:vm';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const DIST = join(ROOT, 'dist/');
const RUN = join(ROOT, 'bin/run.js');

/** What a module finds under these names, in this order. */
const GIVEN = ['exports', 'require', 'module', '__filename', '__dirname', 'process', 'console'] as const;
type Run = (...given: unknown[]) => void;
type Load = (file: string) => Record<string, unknown>;

const compiled = new Map<string, Run>();

function compile(file: string): Run {
  const known = compiled.get(file);
  if (known) return known;
  const source = `(function (${GIVEN.join(', ')}) {${readFileSync(file, 'utf8')}\n})`;
  const run = new Script(source, { filename: file }).runInThisContext() as Run;
  compiled.set(file, run);
  return run;
}

/** A loader whose modules see these two in place of the real ones. */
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
    const given = [
      module.exports,
      Object.assign(require, requireOther),
      module,
      file,
      dirname(file),
      ownProcess,
      ownConsole,
    ];
    compile(file).call(module.exports, ...given);
    return module.exports;
  };
  return load;
}

/** Keeps what is written to it until the command has ended. */
class Sink extends Writable {
  isOver = false;
  readonly #chunks: Buffer[] = [];

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: () => void): void {
    if (!this.isOver) this.#chunks.push(chunk);
    done();
  }

  /** Without the last line break, as execa answers it. */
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

/** Runs `zkd <args>` to its end in this environment, which replaces the one of this process. */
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
      // With what stands on the function, as "hrtime.bigint" does.
      return typeof value === 'function' ? (Object.assign(value.bind(target), value) as unknown) : value;
    },
    set(_target, name, value) {
      own[name] = value;
      return true;
    },
  });
  const program = createLoader(ownProcess, new Console(stdout, stderr))(join(DIST, 'main.js')) as {
    execute(options: { readonly args: readonly string[]; readonly dir: string }): Promise<unknown>;
  };
  // What rejects here has ended by `exit` before.
  const ended = program.execute({ args, dir: pathToFileURL(RUN).href }).catch(() => exited);
  await Promise.race([ended, exited]);
  return { exitCode: Number(own['exitCode'] ?? 0), stdout: stdout.text, stderr: stderr.text };
}

/**
 * Runs a command class from `src` in this process, on fakes, which are injected through `src/cli/command-context.ts`.
 * The end-to-end tests cover what oclif does before a command runs.
 */
import { EventEmitter } from 'node:events';
import { Readable } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Config } from '@oclif/core/config';
import { hasJsonFlag } from '../../src/cli/flags/common/output.js';
import { replaceContext, type CommandContext } from '../../src/cli/command-context.js';
import type { EndpointOptions, Engine } from '../../src/engine/index.js';
import type { SessionOptions, SessionState, ZooKeeperSession } from '../../src/zookeeper/index.js';
import { FakeZooKeeper, openFakeSession } from '../fakes/fake-session.js';
import { FakeAgentProcesses } from '../fakes/fake-agent-processes.js';
import type { FakeMembers } from '../fakes/fake-members.js';
import { FakeWatchdog } from '../fakes/fake-watchdog.js';
import { loadCommand } from './commands.js';
import { expectDocumentedFields } from './json/json-printed.js';
import { expectCommandsToEndLines } from './printed-commands.js';

export interface RunWorld {
  readonly engine: Engine;
  readonly zooKeeper: FakeMembers;
  /** The server that sessions connect to. Default: a new, empty one. */
  readonly znodes?: FakeZooKeeper;
  /** Returns the server for a session, in a world with several ZooKeepers. */
  readonly findZnodes?: (options: SessionOptions) => FakeZooKeeper;
  /** The watchdog of a program that runs under a lock. Default: a new fake. */
  readonly watchdog?: FakeWatchdog;
}

export interface RunOptions {
  /** Variables to add to a clean environment. */
  readonly env?: Readonly<Record<string, string>>;
  /** The processes of detached agents. Default: a new fake, with which no command starts an agent by itself. */
  readonly agents?: FakeAgentProcesses;
  /** The system that the command believes it runs on. Default: this one. */
  readonly platform?: NodeJS.Platform;
  /** Whether the streams are terminals. Default: false. Live redrawing is off anyway, because these runs set `CI`. */
  readonly tty?: boolean;
  /** Whether stdout is a pipe, although the other streams are terminals. */
  readonly isPiped?: boolean;
  /** The width that the streams report. Default: 120. */
  readonly columns?: number;
  /** The number of writes after which stdout fails like a closed pipe. */
  readonly readerLeavesAfter?: number;
  /** Called after every write with all output so far, so that a test can act while a command keeps running. */
  readonly onOutput?: (soFar: { readonly stdout: string; readonly stderr: string }) => void;
  /** The content of stdin, or a stream if it has to stay open. Default: empty. */
  readonly input?: string | Readable;
  /** Called whenever the terminal enters or leaves raw mode. */
  readonly onRawMode?: (isRaw: boolean) => void;
  /** Called for each write to stdout. If it returns false, the write fails like one to a closed pipe. */
  readonly onWrite?: () => Promise<boolean> | boolean;
  /** Responds to four-letter words instead of the world's servers. */
  readonly queryServer?: CommandContext['queryServer'];
  /** Answers the prompts of a command on a terminal. */
  readonly answer?: (question: string) => boolean | Promise<boolean>;
  /** Makes each opening of a session fail with this error, or with the one that this function returns. */
  readonly openError?: Error | ((options: SessionOptions) => Error | undefined);
  /** Called with each session that the command has opened. */
  readonly onSession?: (session: ZooKeeperSession) => void;
  /** Called once the command has opened the engine, for example to send a signal during its work. */
  readonly onOpen?: () => void;
}

export interface RunResult {
  readonly stdout: string;
  /** The raw bytes of stdout. */
  readonly bytes: Buffer;
  readonly stderr: string;
  readonly exitCode: number;
  /** The options of each call that opened an engine. */
  readonly openings: readonly EndpointOptions[];
  /** The options of each call that opened a session. */
  readonly sessions: readonly SessionOptions[];
  /** The state of each opened session when the command ended. */
  readonly sessionStates: readonly SessionState[];
}

/** Returns options that run the steps in order, one each time the command prints more output. */
export function stepByStep(...steps: (() => void)[]): Pick<RunOptions, 'onOutput'> {
  let next = 0;
  let seen = 0;
  return {
    onOutput({ stdout, stderr }) {
      if (stdout.length + stderr.length === seen) return;
      seen = stdout.length + stderr.length;
      const step = steps[next++];
      if (step) setTimeout(step, 10);
    },
  };
}

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const ZKD_VARIABLES = /^(ZKD_|DOCKER_|GITHUB_ENV$|NO_COLOR$|FORCE_COLOR$|CI$|TERM$)/;
let loading: Promise<Config> | undefined;

/** Returns oclif's configuration, which is loaded once per process. */
export function loadConfig(): Promise<Config> {
  loading ??= Config.load({ root: ROOT });
  return loading;
}

let running = 0;
let originalNames = new Set<string>();
const originalValues = new Map<string, string | undefined>();

/** Lists only the names, because a copy of `process.env` takes longer than many commands. */
const listVariables = (): string[] => Object.getOwnPropertyNames(process.env);

function setVariable(name: string, value: string | undefined): void {
  if (value === undefined) Reflect.deleteProperty(process.env, name);
  else process.env[name] = value;
}

function replaceVariable(name: string, value: string | undefined): void {
  if (!originalValues.has(name)) originalValues.set(name, process.env[name]);
  setVariable(name, value);
}

/**
 * Replaces the variables that zkd reads in `process.env`, because oclif reads it directly. Returns a function that
 * restores them. With concurrent commands, only the last call restores them, because each command may have seen the
 * variables of another.
 */
function useEnvironment(env: Readonly<Record<string, string>>): () => void {
  const names = listVariables();
  if (running === 0) originalNames = new Set(names);
  running += 1;
  for (const name of names) if (ZKD_VARIABLES.test(name)) replaceVariable(name, undefined);
  for (const [name, value] of Object.entries({ CI: 'true', ...env })) replaceVariable(name, value);
  return () => {
    running -= 1;
    if (running > 0) return;
    for (const [name, value] of originalValues) setVariable(name, value);
    originalValues.clear();
    for (const name of listVariables()) if (!originalNames.has(name)) setVariable(name, undefined);
  };
}

/** The options of a fake output stream, which collects what is written to it. */
interface SinkOptions {
  readonly columns?: number;
  readonly notify?: () => void;
  readonly leavesAfter?: number;
  readonly onWrite?: () => Promise<boolean> | boolean;
}

function sink(
  isTTY: boolean,
  { columns = 120, notify, leavesAfter = Infinity, onWrite = () => true }: SinkOptions = {},
) {
  const chunks: Buffer[] = [];
  type Done = (error?: Error | null) => void;
  const write = (chunk: Uint8Array | string, encoding?: BufferEncoding | Done, callback?: Done): boolean => {
    const done = typeof encoding === 'function' ? encoding : callback;
    const isLeft = chunks.length >= leavesAfter;
    if (!isLeft) chunks.push(Buffer.from(chunk));
    if (notify) queueMicrotask(notify);
    void (async () => {
      const isTaken = (await onWrite()) && !isLeft;
      done?.(isTaken ? null : Object.assign(new Error('write EPIPE'), { code: 'EPIPE' }));
    })();
    return true;
  };
  // A line editor listens for changes of the size.
  const stream: CommandContext['stdout'] = Object.assign(new EventEmitter(), { write, isTTY, columns, rows: 40 });
  return { stream, bytes: () => Buffer.concat(chunks), text: () => Buffer.concat(chunks).toString() };
}

function inputOf({ tty = false, input = '', onRawMode }: RunOptions): CommandContext['stdin'] {
  const stream = typeof input === 'string' ? Readable.from(input === '' ? [] : [Buffer.from(input)]) : input;
  const setRawMode = (isRaw: boolean) => {
    onRawMode?.(isRaw);
    return stream;
  };
  return Object.assign(stream, { isTTY: tty, setRawMode }) as unknown as CommandContext['stdin'];
}

/** Returns the fake ports for a command, and accessors for what the command did with them. */
export function fakePorts(world: RunWorld | Error, options: RunOptions = {}) {
  const { tty = false, columns, readerLeavesAfter, onOutput, onOpen, onWrite, answer } = options;
  const notify = (): void => onOutput?.({ stdout: stdout.text(), stderr: stderr.text() });
  const stdout = sink(tty && !options.isPiped, { columns, notify, leavesAfter: readerLeavesAfter, onWrite });
  const stderr = sink(tty, { columns, notify });
  const openings: EndpointOptions[] = [];
  const sessions: SessionOptions[] = [];
  const opened: ZooKeeperSession[] = [];
  const context: Partial<CommandContext> = {
    env: process.env,
    loadCommand,
    platform: options.platform ?? process.platform,
    stdin: inputOf(options),
    stdout: stdout.stream,
    stderr: stderr.stream,
    async openEngine(choice) {
      openings.push(choice);
      onOpen?.();
      if (world instanceof Error) throw world;
      return world.engine;
    },
    queryServer:
      options.queryServer ??
      (world instanceof Error
        ? Object.assign(() => Promise.reject(world), { roundTrip: () => Promise.reject(world) })
        : world.zooKeeper.probe),
    async openSession(sessionOptions) {
      sessions.push(sessionOptions);
      const { openError } = options;
      const error = typeof openError === 'function' ? openError(sessionOptions) : openError;
      if (error) throw error;
      const session = await openFakeSession(
        (world instanceof Error ? undefined : (world.findZnodes?.(sessionOptions) ?? world.znodes)) ??
          new FakeZooKeeper(),
        sessionOptions,
      );
      opened.push(session);
      options.onSession?.(session);
      return session;
    },
    ...(answer && { promptConsent: async (question) => answer(question) }),
    loadAgentProcesses: async () =>
      options.agents ?? Object.assign(new FakeAgentProcesses(), { isMainProcess: () => true }),
    startWatchdog: async () => (world instanceof Error ? undefined : world.watchdog) ?? new FakeWatchdog(),
  };
  const sessionStates = () => opened.map(({ state }) => state);
  return {
    ports: context,
    openings,
    sessions,
    sessionStates,
    stdout: () => stdout.text(),
    bytes: () => stdout.bytes(),
    stderr: () => stderr.text(),
  };
}

/**
 * Runs `zkd <id> <argv>`. If `world` is an error, opening the engine fails with it. Any JSON output is checked against
 * the documented shapes.
 */
export async function runCommand(
  id: string,
  argv: readonly string[],
  world: RunWorld | Error,
  options: RunOptions = {},
): Promise<RunResult> {
  const [command, config] = await Promise.all([loadCommand(id), loadConfig()]);
  const restore = useEnvironment(options.env ?? {});
  const { ports, openings, sessions, sessionStates, stdout, bytes, stderr } = fakePorts(world, options);
  try {
    // oclif's static `run` would load the configuration again for each command.
    const ownConfig = Object.create(config, { options: { value: { ...config.options } } }) as Config;
    // A test that repeats a command must not keep timers and I/O from running.
    await nextTurn();
    await new command([...argv], replaceContext(ownConfig, ports))._run();
    if (hasJsonFlag(argv)) expectDocumentedFields(id, stdout());
    else expectCommandsToEndLines(`${stdout()}\n${stderr()}`);
    return {
      stdout: stdout(),
      bytes: bytes(),
      stderr: stderr(),
      exitCode: Number(process.exitCode ?? 0),
      openings,
      sessions,
      sessionStates: sessionStates(),
    };
  } finally {
    process.exitCode = undefined;
    restore();
  }
}

/** Runs a command with `--json`, and parses stdout. Fails unless that is exactly one document. */
export async function runJson(
  id: string,
  argv: readonly string[],
  world: RunWorld | Error,
  options: RunOptions = {},
): Promise<RunResult & { readonly document: Record<string, unknown> }> {
  const result = await runCommand(id, ['--json', ...argv], world, options);
  return { ...result, document: JSON.parse(result.stdout) as Record<string, unknown> };
}

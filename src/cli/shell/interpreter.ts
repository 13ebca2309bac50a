/** Runs the lines of a shell, each as a command on the shell's session. */
import type { Config } from '@oclif/core/config';
import type { ArgInput } from '@oclif/core/interfaces';
import type { ConnectedSession } from '../../servers/connection/index.js';
import { ZkdError } from '../../errors.js';
import { unlessAborted, type Interruption } from '../../runtime/process/interruption.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import type { ZkdCommand } from '../base/base-command.js';
import type { CommandContext } from '../command-context.js';
import { ActionCommand, type Action } from './action-command.js';
import type { ShellState } from './builtins.js';
import { TrackedOutput, unreadableInput } from './command-streams.js';
import { checkUnaskedPath, resolveNodePath, withRelativePaths } from './paths.js';
import { planLine, type LineRules, type Step } from './plan-line.js';
import type { EarlyRead } from './read-ahead.js';
import type { ShellContext, ShellTarget } from './shell-context.js';
import type { ShellSession } from './shell-session.js';
import type { ShellWatches } from './shell-watches.js';
import type { Translation } from './zkcli.js';

export interface InterpreterOptions {
  readonly config: Config;
  readonly context: CommandContext;
  readonly target: ShellTarget;
  readonly session: ShellSession;
  readonly watches: ShellWatches;
  readonly rules: LineRules;
  /** The shell's flags that apply to the output of every command, such as `--json`. */
  readonly outputFlags: readonly string[];
}

export interface Line {
  readonly text: string;
  /** Its number in a script. */
  readonly number?: number;
  readonly earlyRead?: EarlyRead;
  readonly history?: readonly string[];
  readonly interruption: Interruption;
  /** Aborts if the shell stops waiting for a command that does not react to the interruption. */
  readonly abandonment: AbortSignal;
}

/** The servers keep a watch as long as its session, so these commands get a session that ends with them. */
const COMMANDS_WITH_OWN_SESSION = ['wait', 'watch'];

export class Interpreter {
  readonly state: ShellState = { currentPath: '/', previousPath: undefined, hasExited: false };
  readonly stdout: TrackedOutput;
  readonly #options: InterpreterOptions;
  readonly #context: CommandContext;

  constructor(options: InterpreterOptions) {
    const { context } = options;
    this.#options = options;
    this.stdout = new TrackedOutput(context.stdout);
    this.#context = { ...context, stdin: unreadableInput(context.stdin.isTTY === true), stdout: this.stdout };
  }

  /** Runs a line, reports its failure, and returns its exit code. Rejects only if the line is abandoned. */
  async run(line: Line): Promise<number> {
    let steps: Step[];
    try {
      steps = planLine(line.text, this.#options.rules);
    } catch (error) {
      return this.fail(line, error);
    }
    for (const step of steps) {
      const exitCode = await this.#runStep(step, line);
      if (exitCode !== 0) return exitCode;
    }
    return 0;
  }

  /** Reports an error as the failure of a line, and returns its exit code. */
  fail(line: Line, error: unknown): Promise<number> {
    const flags = /\s--json(\s|$)/.test(line.text) ? ['--json'] : [];
    return this.#runAction('help', flags, line, () => {
      throw error;
    });
  }

  async #runStep(step: Step, line: Line): Promise<number> {
    const { config, outputFlags, rules, session } = this.#options;
    if ('command' in step) {
      const { command, argv, translation } = step;
      const Command = await rules.catalog.load(command);
      return this.#execute(new Command([...outputFlags, ...argv], config), command.id, line, translation);
    }
    const help = async (words: readonly string[]): Promise<string[]> =>
      (await import('./help.js')).renderHelp(words, rules.catalog);
    const { history = [], interruption } = line;
    return this.#runAction(step.name, step.flags, line, ({ inSession, warn }) =>
      step.builtin.run(step.args, {
        state: this.state,
        session,
        history,
        version: config.version,
        signal: interruption.signal,
        inSession,
        warn,
        help,
      }),
    );
  }

  #runAction(name: string, flags: readonly string[], line: Line, action: Action): Promise<number> {
    const { config, outputFlags } = this.#options;
    return this.#execute(new ActionCommand(name, [...outputFlags, ...flags], config, action), name, line);
  }

  async #execute(command: ZkdCommand<object>, id: string, line: Line, translation?: Translation): Promise<number> {
    const { session, target, watches } = this.#options;
    const { data, path, watch, convertData, isZkCliCreate = false } = translation ?? {};
    const { currentPath } = this.state;
    const { interruption } = line;
    const sessions: ZooKeeperSession[] = [];
    const connect = async (): Promise<ConnectedSession> => {
      const connected = await this.#connect(id, line, translation);
      sessions.push(connected.session);
      // The watch is set before the read, so that it misses no later change.
      if (watch) await watches.add(connected.session, watch, resolveNodePath(currentPath, path?.text ?? '.'));
      return connected;
    };
    const shell: ShellContext = {
      target,
      interruption,
      credentials: session.credentials,
      connect,
      convertData,
      isZkCliCreate,
      adaptArguments(args, invocation) {
        if (path) checkUnaskedPath(path, invocation);
        return withRelativePaths(withData(args, data), invocation, currentPath);
      },
      line,
    };
    const env = id === 'edit' ? this.#editorEnvironment() : this.#context.env;
    process.exitCode = undefined;
    try {
      await unlessAborted(command.runInShell({ ...this.#context, env, shell }), line.abandonment);
      return readExitCode();
    } finally {
      process.exitCode = undefined;
      this.stdout.endLine(id === 'get');
      for (const used of sessions) await used.close();
    }
  }

  async #connect(id: string, { interruption, earlyRead }: Line, translation?: Translation): Promise<ConnectedSession> {
    const { session } = this.#options;
    const { signal } = interruption;
    if (translation?.ignoresChroot && session.hasChroot) {
      if (translation.watch) throw new ZkdError('usage', '-w cannot watch a znode outside of the chroot');
      return session.openSeparate({ signal, chroot: '/' });
    }
    return COMMANDS_WITH_OWN_SESSION.includes(id) ? session.openSeparate({ signal }) : session.lease(signal, earlyRead);
  }

  /** Keeps the editor, which is a command of a system shell, from reading the rest of a script. */
  #editorEnvironment(): NodeJS.ProcessEnv {
    const { env, stdin } = this.#context;
    if (stdin.isTTY) return env;
    return { ...env, VISUAL: `exec </dev/null; ${env['VISUAL'] || env['EDITOR'] || 'vi'}` };
  }
}

const readExitCode = (): number => Number(process.exitCode ?? 0);

/** Passes data as the default of its argument, because the parser would take a word with a dash for a flag. */
function withData(args: ArgInput, data: string | undefined): ArgInput {
  const argument = args['data'];
  return argument && data !== undefined ? { ...args, data: { ...argument, default: data } } : args;
}

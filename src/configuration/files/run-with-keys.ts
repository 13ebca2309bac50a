/** Runs a command with the keys in its environment, and restarts or signals it when they change. */
import { messageOf, ZkdError } from '../../errors.js';
import {
  selectOtherUserProcesses,
  watchForOtherUserProcesses,
  type OtherUserProcess,
} from '../../runtime/process/foreign-processes.js';
import { forwardSignals, type ForwardedSignal } from '../../runtime/process/passed-signals.js';
import { isGroupAlive, signalCommand } from '../../runtime/process/process-group.js';
import { ProcessTree } from '../../runtime/process/process-tree.js';
import { retryUntil } from '../../runtime/async/retry-until.js';
import { startChild, type ChildExit, type StartedChild } from '../../runtime/process/run-child.js';
import { waitAtMost } from '../../runtime/async/within.js';
import type { Configuration } from '../store/read.js';
import { areSame, launchWith, variablesOf, type Launch, type Naming, type Variables } from '../formats/variables.js';
import { Notifier } from '../../runtime/async/notifier.js';

/** What to do with the command when its variables change. */
export type OnChange = 'restart' | NodeJS.Signals;

export interface KeyedCommand extends Launch, Naming {
  /**
   * Whether the command runs in its own process group, which is signalled as a whole. False if it must read from this
   * process's terminal.
   */
  readonly hasOwnGroup: boolean;
  readonly onChange: OnChange;
  /** How long the command may take to end before it is killed for a restart. */
  readonly graceMs: number;
}

export interface Listener {
  /** Called when the command starts. From then on, signals and stdout belong to it. */
  readonly onStart: () => void;
  readonly onChange: () => void;
  /** Called if processes of the command run as another user, and can be neither restarted nor signalled. */
  readonly onForeign: (processes: readonly OtherUserProcess[]) => void;
  /** Called if the new keys cannot be variables or the command cannot be restarted. It keeps running unchanged. */
  readonly onTrouble: (message: string) => void;
}

export interface KeyedEnd extends ChildExit {
  readonly revision: number;
  readonly restarts: number;
}

/**
 * Runs the command until it ends without being restarted, and returns the result of its last run. Passes signals of
 * this process on to it. The third signal kills the command; after a signal that asks it to end, it is not restarted.
 * Before the first start, rejects with the errors of `followed` and `variablesOf`; later ones leave the command running
 * as it is. Rejects with `interrupted` or `terminated` if the command must be killed but this process has no permission
 * to do that.
 */
export async function runWithKeys(
  request: KeyedCommand,
  followed: AsyncIterator<Configuration, unknown, undefined>,
  listener: Listener,
): Promise<KeyedEnd> {
  const first = await followed.next();
  const configuration = first.value as Configuration;
  const wanted = new Wanted(request, configuration, listener);
  listener.onStart();
  const run = new Run(request, listener);
  try {
    void wanted.follow(followed);
    return await Promise.race([run.toItsEnd(wanted), run.left]);
  } finally {
    run.release();
  }
}

/** The wanted variables, and whether the command already has them. */
class Wanted {
  #variables: Variables;
  #configuration: Configuration;
  readonly #naming: Naming;
  readonly #listener: Listener;
  #isNew = false;
  readonly #notifier = new Notifier();

  constructor(naming: Naming, configuration: Configuration, listener: Listener) {
    this.#naming = naming;
    this.#listener = listener;
    this.#configuration = configuration;
    this.#variables = variablesOf(configuration, naming);
  }

  /** Returns the variables for a command that uses them from now on. */
  take(): { readonly variables: Variables; readonly configuration: Configuration } {
    this.#isNew = false;
    return { variables: this.#variables, configuration: this.#configuration };
  }

  /** Resolves when the variables differ from those taken last. */
  async change(): Promise<'changed'> {
    while (!this.#isNew) await this.#notifier.next();
    return 'changed';
  }

  async follow(followed: AsyncIterator<Configuration, unknown, undefined>): Promise<void> {
    try {
      for (let next = await followed.next(); !next.done; next = await followed.next()) this.#see(next.value);
    } catch (error) {
      // Following is aborted when the command ends, which is not a problem.
      if (!(error instanceof ZkdError)) return;
      this.#listener.onTrouble(`zkd no longer follows changes: ${messageOf(error)}`);
    }
  }

  #see(configuration: Configuration): void {
    try {
      const variables = variablesOf(configuration, this.#naming);
      if (areSame(variables, this.#variables)) return;
      this.#variables = variables;
    } catch (error) {
      this.#listener.onTrouble(messageOf(error));
      return;
    }
    this.#configuration = configuration;
    this.#isNew = true;
    this.#notifier.notify();
  }
}

const ENDING: readonly (ForwardedSignal | null)[] = ['SIGINT', 'SIGTERM', 'SIGQUIT'];
const LOOK_MS = 20;

class Run {
  readonly #request: KeyedCommand;
  readonly #listener: Listener;
  #started: StartedChild | undefined;
  #stopLooking = (): void => undefined;
  #isToEnd = false;
  readonly #signals = forwardSignals((signal) => {
    this.#isToEnd ||= ENDING.includes(signal);
    // The terminal itself sends its signals to all processes in the foreground.
    const isPassed = !(this.#request.hasOwnGroup || signal === 'SIGTERM') || this.#signal(signal);
    if (!isPassed) this.#listener.onTrouble(`it runs as another user, and ${signal} cannot be passed on`);
    return isPassed;
  });
  /** Rejects if the command must be killed but this process has no permission to do that. */
  readonly left = this.#signals.exhausted.catch((error: unknown) => {
    if (this.#signal('SIGKILL')) return new Promise<never>(() => undefined);
    // Lets this process exit before the command ends.
    this.#started?.process.unref();
    throw error;
  });

  constructor(request: KeyedCommand, listener: Listener) {
    this.#request = request;
    this.#listener = listener;
  }

  async toItsEnd(wanted: Wanted): Promise<KeyedEnd> {
    for (let restarts = 0; ; restarts++) {
      const { variables, configuration } = wanted.take();
      const end = await this.#untilRestart(this.#start(variables), wanted);
      if (end) return { ...end, revision: configuration.revision, restarts };
    }
  }

  release(): void {
    this.#stopLooking();
    this.#signals.release();
  }

  /** Returns how the command has ended, or undefined if it must be restarted. */
  async #untilRestart(started: StartedChild, wanted: Wanted): Promise<ChildExit | undefined> {
    const { onChange } = this.#request;
    for (;;) {
      const news = await Promise.race([started.end, wanted.change()]);
      if (news !== 'changed') return news;
      if (this.#isOver()) return started.end;
      this.#listener.onChange();
      if (onChange !== 'restart') {
        wanted.take();
        this.#signal(onChange);
        continue;
      }
      if (!this.#signal('SIGTERM')) {
        wanted.take();
        this.#listener.onTrouble('it runs as another user, and cannot be restarted');
        continue;
      }
      const end = await this.#stop(started);
      return this.#isOver() ? end : undefined;
    }
  }

  /** Whether the command was asked to end, so that it must not be restarted. */
  #isOver(): boolean {
    return this.#isToEnd;
  }

  #start(variables: Variables): StartedChild {
    const { hasOwnGroup, command, env } = this.#request;
    this.#started = startChild({ ...launchWith(variables, { command, env }), hasOwnGroup });
    const { pid } = this.#started.process;
    this.#stopLooking();
    if (pid === undefined) return this.#started;
    const tree = new ProcessTree();
    tree.setCommand({ pid, hasOwnGroup });
    this.#stopLooking = watchForOtherUserProcesses(
      () => selectOtherUserProcesses(tree.list()),
      this.#listener.onForeign,
    );
    return this.#started;
  }

  /** Waits until the stopped command and its process group have ended, because the next run may need the same ports. */
  async #stop({ process: { pid }, end }: StartedChild): Promise<ChildExit> {
    const { hasOwnGroup, graceMs } = this.#request;
    const isOver = async (): Promise<true | undefined> => {
      await end;
      return hasOwnGroup && pid !== undefined && isGroupAlive(pid) ? undefined : true;
    };
    const isOverInTime = await waitAtMost(graceMs, retryUntil(isOver, { timeoutMs: graceMs, intervalMs: LOOK_MS }));
    if (isOverInTime === undefined) this.#signal('SIGKILL');
    return end;
  }

  /** Returns false if this process may not signal the command. */
  #signal(name: NodeJS.Signals): boolean {
    const pid = this.#started?.process.pid;
    return pid === undefined || signalCommand({ pid, hasOwnGroup: this.#request.hasOwnGroup }, name);
  }
}

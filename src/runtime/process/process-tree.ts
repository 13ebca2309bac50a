/**
 * A command and all processes that it has started. A process belongs to the tree if it is in the command's own process
 * group, has the tree's mark in its environment, is a child of a member, or was a member at an earlier listing.
 */
import { randomUUID } from 'node:crypto';
import { messageOf } from '../../errors.js';
import { isIdInUse } from './process-end.js';
import { signalCommand, type CommandProcess } from './process-group.js';
import {
  MARK_VARIABLE,
  type ListOptions,
  type ProcessIdentity,
  type ProcessInfo,
  type ProcessTable,
} from './process-info.js';
import { processTable } from './process-table.js';

/** The mark of a process that belongs to no tree, whoever its parent is. */
export const INDEPENDENT = 'independent';

/** How often to list again, because members can start processes until the signal reaches them. */
const ROUNDS = 20;

export class ProcessTree {
  readonly mark: string;
  readonly #table: ProcessTable;
  #command: CommandProcess | undefined;
  /** Start times of the members seen so far, by process id. */
  readonly #known = new Map<number, string>();
  #listError: string | null = null;

  constructor(mark: string = randomUUID(), table: ProcessTable = processTable()) {
    this.mark = mark;
    this.#table = table;
  }

  /** Why the last listing failed; null if it succeeded. After a failure, an empty list proves nothing. */
  get listError(): string | null {
    return this.#listError;
  }

  get known(): ProcessIdentity[] {
    return Array.from(this.#known, ([pid, startedAt]) => ({ pid, startedAt }));
  }

  /** Whether members have to be listed regularly, because the mark cannot identify them after their parent's end. */
  get needsPolling(): boolean {
    return this.#table.hidesEnvironments && (this.#command !== undefined || this.#known.size > 0);
  }

  /** Returns an environment that gives processes the mark of this tree in addition to existing ones. */
  withMark(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
    return { ...env, [MARK_VARIABLE]: [env[MARK_VARIABLE], this.mark].filter(Boolean).join(' ') };
  }

  /** Sets the command that has just started. Known members of an earlier command stay in the tree. */
  setCommand(command: CommandProcess): void {
    this.#command = command;
  }

  /** Adds members that another process has seen. */
  remember(members: readonly ProcessIdentity[]): void {
    for (const { pid, startedAt } of members) this.#known.set(pid, startedAt);
  }

  /** Returns the running members, and remembers them. Returns none and sets `listError` if the table cannot be read. */
  list(options: ListOptions = {}): ProcessInfo[] {
    this.#forgetEndedCommand();
    let running: ProcessInfo[];
    try {
      running = this.#table.list(options).filter(({ pid, hasEnded }) => !hasEnded && pid !== process.pid);
    } catch (error) {
      this.#listError = messageOf(error);
      return [];
    }
    this.#listError = null;
    const members = this.#selectMembers(running);
    if (options.since === undefined) this.#known.clear();
    this.remember(members);
    return members;
  }

  /**
   * Sends SIGTERM to the command, and to its own process group if it has one. The members are listed first, because
   * the command's end detaches its children; `onListed` is called in between.
   */
  terminate(options: ListOptions = {}, onListed?: () => void): void {
    this.list(options);
    onListed?.();
    this.#signalCommand('SIGTERM');
  }

  /**
   * Kills all members that this process may signal. If the table cannot be read, it still kills the command and its
   * own process group, and sets `listError`.
   */
  kill(): void {
    // Killing a parent first would detach the children that it has started since the last listing.
    this.#signalCommand('SIGSTOP');
    const stopped = this.#stopMembers();
    this.#signalCommand('SIGKILL');
    for (const pid of stopped) signalProcess(pid, 'SIGKILL');
  }

  /** Once the command and its group have ended, the system may assign their id to an unrelated process. */
  #forgetEndedCommand(): void {
    if (!this.#command) return;
    const { pid, hasOwnGroup } = this.#command;
    if (!isIdInUse(hasOwnGroup ? -pid : pid)) this.#command = undefined;
  }

  #signalCommand(signal: NodeJS.Signals): void {
    if (this.#command) signalCommand(this.#command, signal);
  }

  /** Stops members until a listing shows no new ones, and returns their ids. */
  #stopMembers(): Set<number> {
    const stopped = new Set<number>();
    for (let round = 0; round < ROUNDS; round += 1) {
      const added = this.list().filter(({ pid }) => !stopped.has(pid));
      if (added.length === 0) break;
      for (const { pid } of added) {
        signalProcess(pid, 'SIGSTOP');
        stopped.add(pid);
      }
    }
    return stopped;
  }

  #selectMembers(running: readonly ProcessInfo[]): ProcessInfo[] {
    const members = new Set<ProcessInfo>();
    const candidates: ProcessInfo[] = [];
    for (const one of running) {
      const marks = one.readMarks();
      const isCertain = marks.includes(this.mark) || this.#isInCommand(one);
      if (!isCertain && marks.includes(INDEPENDENT)) continue;
      candidates.push(one);
      if (isCertain || this.#known.get(one.pid) === one.startedAt) members.add(one);
    }
    // The loop also visits the members that it adds.
    for (const { pid } of members) {
      for (const child of candidates.filter(({ parent }) => parent === pid)) members.add(child);
    }
    return [...members];
  }

  #isInCommand({ pid, group }: ProcessInfo): boolean {
    const command = this.#command;
    return command !== undefined && command.pid === (command.hasOwnGroup ? group : pid);
  }
}

function signalProcess(pid: number, signal: NodeJS.Signals): void {
  signalCommand({ pid, hasOwnGroup: false }, signal);
}

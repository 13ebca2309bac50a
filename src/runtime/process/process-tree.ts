/**
 * A command and all processes that it has started, which are the tree's members. The tree's mark is a unique id that
 * they inherit in an environment variable. A process is a member in any of these cases: it is in the command's own
 * process group or session; it has the mark; it is a child of a member; it was a member at an earlier listing; or it is
 * an orphan in a group that only zkd and the command use.
 */
import { messageOf } from '../../errors.js';
import { currentTimestamp } from '../timestamp.js';
import { KnownMembers, type KnownMember } from './known-members.js';
import { isIdInUse } from './process-exit.js';
import { signalCommand, type CommandProcess } from './process-group.js';
import { MARK_VARIABLE, type ListOptions, type ProcessInfo, type ProcessTable } from './process-info.js';
import { processTable } from './process-table.js';
import { findSharedGroup, selectOrphans, type SharedGroup } from './shared-group.js';
import { createMark } from './tree-mark.js';

/** The mark of a process that belongs to no tree, whoever its parent is. */
export const INDEPENDENT_MARK = 'independent';

/** The maximum number of listings while stopping a tree. Members can start processes until the signal reaches them. */
const MAX_STOP_ROUNDS = 20;

/** The information about a tree that zkd and its watchdog send to each other. */
export interface TreeFindings {
  readonly members: readonly KnownMember[];
  readonly uncertainty: string | null;
}

interface Listing {
  readonly members: ProcessInfo[];
  readonly nonMembers: readonly ProcessInfo[];
}

export class ProcessTree {
  readonly mark: string;
  /** The process group that the command shares with zkd. It is set only if it is needed to find members. */
  sharedGroup: SharedGroup | undefined;
  readonly #table: ProcessTable;
  readonly #known = new KnownMembers();
  #command: CommandProcess | undefined;
  /** The process session of a command with its own group. It can outlive that group. */
  #session: number | undefined;
  #unassignedOrphans: readonly ProcessInfo[] = [];
  #listError: string | null = null;
  #uncertainty: string | null = null;

  constructor(mark: string = createMark(), table: ProcessTable = processTable()) {
    this.mark = mark;
    this.#table = table;
  }

  /**
   * Why the last listing of processes failed, or null if it succeeded. After a failure, an empty list does not prove
   * that the tree has no members.
   */
  get listError(): string | null {
    return this.#listError;
  }

  /**
   * Why some members may have survived {@link kill}, or null if there is no doubt. A later successful listing does not
   * reset this, because it cannot recognize a child whose parent has been killed meanwhile.
   */
  get uncertainty(): string | null {
    return this.#uncertainty;
  }

  /** The orphans of the last listing that may be members, but may also come from another process in zkd's group. */
  get unassignedOrphans(): readonly ProcessInfo[] {
    return this.#unassignedOrphans;
  }

  get findings(): TreeFindings {
    return { members: this.#known.all, uncertainty: this.#uncertainty };
  }

  /**
   * Whether the members have to be listed regularly. This is the case if the system hides environments: without the
   * mark, a member cannot be identified once its parent has exited.
   */
  get needsPolling(): boolean {
    return this.#table.hidesEnvironments && (this.#command !== undefined || this.#known.all.length > 0);
  }

  /** Returns `env` with this tree's mark added. The marks of other trees are kept. */
  withMark(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
    return { ...env, [MARK_VARIABLE]: [env[MARK_VARIABLE], this.mark].filter(Boolean).join(' ') };
  }

  /** Records the other processes in zkd's group. Call it before starting a command that will share the group. */
  recordSharedGroup(): void {
    if (!this.#table.hidesEnvironments) return;
    const listing = this.#readEssential();
    if (listing) this.sharedGroup = findSharedGroup(process.pid, listing.nonMembers);
  }

  /**
   * Records zkd's group if zkd leads it and is alone in it, so that members without the mark are found as its orphans.
   * In any other group, such an orphan may come from a script or a pipeline.
   */
  recordExclusiveGroup(): void {
    // There, recordSharedGroup has recorded the group, whoever is in it.
    if (this.#table.hidesEnvironments) return;
    // A group has the id of its leader. This check saves the listing in most scripts.
    if (!isIdInUse(-process.pid)) return;
    const group = findSharedGroup(process.pid, this.#read({})?.nonMembers ?? []);
    if (group?.isExclusive) this.sharedGroup = group;
  }

  /** Sets the command that has just started. Known members of an earlier command stay in the tree. */
  setCommand(command: CommandProcess): void {
    this.#command = command;
    this.#session = command.hasOwnGroup ? command.pid : undefined;
  }

  /** Adds what another process, such as the watchdog, has found out about this tree. */
  remember({ members, uncertainty }: TreeFindings): void {
    this.#known.add(members);
    this.#uncertainty ??= uncertainty;
  }

  /**
   * Returns the running members, and remembers them. If the table cannot be read, returns an empty list and sets
   * `listError`.
   */
  list(options: ListOptions = {}): ProcessInfo[] {
    return this.#read(options)?.members ?? [];
  }

  /**
   * Sends one SIGTERM to each member, or to the recently listed ones if the table cannot be read. The members are
   * listed first, because the command's children lose their parent when it exits. `onListed` is called between the
   * listing and the first signal.
   */
  terminate(options: ListOptions = {}, onListed?: () => void): void {
    this.#readEssential(options);
    onListed?.();
    this.#signalCommand('SIGTERM');
    for (const member of this.#known.recent) {
      if (!this.#isInCommand(member)) signalProcess(member.pid, 'SIGTERM');
    }
  }

  /**
   * Kills all members that this process may signal. If the table cannot be read, it still kills the command, its own
   * process group and the members listed recently. `onListed` is called right before the first SIGKILL.
   */
  kill(onListed?: () => void): void {
    this.#forgetEnded();
    // Pause all members first. Killing a running parent would orphan the children that it has started since the last
    // listing.
    this.#signalCommand('SIGSTOP');
    const stopped = this.#stopMembers();
    onListed?.();
    this.#signalCommand('SIGKILL');
    for (const pid of stopped) signalProcess(pid, 'SIGKILL');
  }

  /** Lists the running processes. Returns undefined and sets `listError` if the table cannot be read. */
  #read(options: ListOptions): Listing | undefined {
    this.#forgetEnded();
    let running: ProcessInfo[];
    try {
      running = this.#table.list(options).filter(({ hasEnded }) => !hasEnded);
    } catch (error) {
      this.#listError = messageOf(error);
      this.#unassignedOrphans = [];
      return undefined;
    }
    this.#listError = null;
    // The system may reuse the id of an empty session.
    if (!running.some((info) => this.#isInSession(info))) this.#session = undefined;
    const members = this.#selectMembers(running);
    const orphans = this.sharedGroup ? selectOrphans(this.sharedGroup, running) : [];
    this.#unassignedOrphans = orphans.filter((info) => !members.has(info));
    const listedAt = currentTimestamp();
    if (options.since === undefined) this.#known.clear();
    this.#known.add([...members].map(({ pid, startedAt, group }) => ({ pid, startedAt, group, listedAt })));
    return { members: [...members], nonMembers: running.filter((info) => !members.has(info)) };
  }

  /**
   * Lists the running processes, and sets `uncertainty` if that fails. Use this where a later listing could not find
   * the members that this one misses.
   */
  #readEssential(options: ListOptions = {}): Listing | undefined {
    const listing = this.#read(options);
    this.#uncertainty ??= this.#listError;
    return listing;
  }

  /** Forgets the processes and groups that have exited, because the system may reuse their ids. */
  #forgetEnded(): void {
    this.#known.forgetEnded();
    if (this.sharedGroup && !isIdInUse(-this.sharedGroup.id)) this.sharedGroup = undefined;
    if (!this.#command) return;
    const { pid, hasOwnGroup } = this.#command;
    if (!isIdInUse(hasOwnGroup ? -pid : pid)) this.#command = undefined;
  }

  #signalCommand(signal: NodeJS.Signals): void {
    if (this.#command) signalCommand(this.#command, signal);
  }

  /** Sends SIGSTOP to members until a listing shows no new ones, and returns their ids. */
  #stopMembers(): Set<number> {
    // With `ps`, which can be slow or fail, pause the recently known members before listing. With /proc, listing is
    // reliable, so no id is signalled before it is checked.
    const unchecked = this.#table.hidesEnvironments ? this.#known.recent : [];
    const stopped = new Set(unchecked.map(({ pid }) => pid));
    for (const pid of stopped) signalProcess(pid, 'SIGSTOP');
    for (let round = 0; round < MAX_STOP_ROUNDS; round += 1) {
      const listing = this.#readEssential();
      if (!listing) break;
      // The id of a known member may have been reused by an unrelated process.
      for (const { pid } of listing.nonMembers) {
        if (stopped.delete(pid)) signalProcess(pid, 'SIGCONT');
      }
      const added = listing.members.filter(({ pid }) => !stopped.has(pid));
      if (added.length === 0) {
        this.#uncertainty ??= this.#describeUnassignedOrphan();
        break;
      }
      for (const { pid } of added) {
        signalProcess(pid, 'SIGSTOP');
        stopped.add(pid);
      }
    }
    return stopped;
  }

  #describeUnassignedOrphan(): string | null {
    const [orphan] = this.#unassignedOrphans;
    return orphan ? `zkd cannot tell whether process ${orphan.pid} is one of them` : null;
  }

  #selectMembers(running: readonly ProcessInfo[]): Set<ProcessInfo> {
    const { sharedGroup } = this;
    const orphans = sharedGroup?.isExclusive ? selectOrphans(sharedGroup, running) : [];
    const members = new Set<ProcessInfo>();
    const candidates: ProcessInfo[] = [];
    for (const info of running) {
      if (info.pid === process.pid) continue;
      const marks = info.readMarks();
      const isCertain = marks.includes(this.mark) || this.#isInCommand(info) || this.#isInSession(info);
      if (!isCertain && marks.includes(INDEPENDENT_MARK)) continue;
      candidates.push(info);
      if (isCertain || this.#known.has(info) || orphans.includes(info)) members.add(info);
    }
    // The loop also visits the members that it adds.
    for (const { pid } of members) {
      for (const child of candidates.filter(({ parent }) => parent === pid)) members.add(child);
    }
    return members;
  }

  #isInSession({ session }: ProcessInfo): boolean {
    return session !== undefined && session === this.#session;
  }

  #isInCommand({ pid, group }: Pick<ProcessInfo, 'pid' | 'group'>): boolean {
    const command = this.#command;
    return command !== undefined && command.pid === (command.hasOwnGroup ? group : pid);
  }
}

function signalProcess(pid: number, signal: NodeJS.Signals): void {
  signalCommand({ pid, hasOwnGroup: false }, signal);
}

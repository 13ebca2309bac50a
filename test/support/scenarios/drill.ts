/**
 * Runs random rounds of faults and commands on one ensemble, real or fake. Each round ends with the commands that zkd
 * suggests. It checks that "healthy" is true, that a backup has all earlier writes, that no command removes writes from
 * an undamaged member, that only a recovery loses any, and that each recovery follows docs/outage.md.
 *
 * Almost half of the rounds damage the files of a majority, and end with a recovery. The write check is skipped while a
 * member is throttled.
 */
import * as fc from 'fast-check';
import { expect } from 'vitest';
import type { Member, StatusDocument } from '../scenario.js';
import {
  RecoveryCheck,
  searchMembers,
  type CommandResult,
  type MemberWrites,
  type WriteStore,
} from './drill-recovery.js';
import { ACCEPT_DATA_LOSS } from '../../../src/runtime/text/suggestion.js';
import { epochOf } from '../../../src/zookeeper/four-letter-words.js';
import { generatePlan, playRound, recordOutcome, suggestionsOf, warningsOf } from './drill-rounds.js';

/** `stall` freezes a server, and `throttle` leaves it almost no CPU time. The engine shows it as running. */
const SLOWDOWNS = ['stall', 'throttle'] as const;
/** `lag`: the member is stopped, and falls so far behind that it gets a snapshot. */
const OUTAGES = ['kill', 'pause', 'partition', 'lag', ...SLOWDOWNS] as const;
/** `damage` keeps the server from loading its data. `unlink` removes the logs of a server that keeps running. */
const LOSSES = ['empty', 'damage', 'unlink'] as const;
/**
 * Only outages follow these, or ZooKeeper itself could lose the last good copy. After `gap`, a member starts without
 * some old writes; after `diverge` it also leads. `unlink-all` affects all running servers.
 */
const SPREADING = ['gap', 'diverge', 'unlink-all'] as const;
/**
 * These leave no quorum with all writes. They affect all members but one, or all of them if the name ends with `all`.
 * - `wipe-all` removes the logs of a stopped ensemble.
 * - `outdate` removes logs, and the remaining member has stopped earlier.
 * - `revert` removes logs and restarts the members, which elect a higher epoch. The remaining member stays stopped.
 *   After `revert-idle`, nobody writes in that epoch.
 * - `unsnap` removes the snapshots, `corrupt` damages the last log, and `erase` removes all files.
 */
const DISASTERS = [
  'wipe-all',
  'outdate',
  'revert',
  'revert-idle',
  'revert-all',
  'unsnap',
  'unsnap-all',
  'corrupt',
  'corrupt-all',
  'erase',
] as const;
const COMMANDS = ['up', 'restart', 'settings', 'resize', 'stop', 'start', 'down', 'backup'] as const;
/** The recovery that the user tries first. With `advice`, the user follows the first suggestion. */
const WAYS = ['advice', 'rescue', 'accept', 'restore'] as const;
const MAX_FIXES = 12;
/** The faults that remove no files, and after which ZooKeeper keeps the data of the member. */
const HARMLESS: readonly Fault[] = ['kill', 'pause', 'lag'];
const IF_NOT_RECOVERED = /^If member \d+ does not recover: /;
const USE_YES = 'Run the same command with --yes';
const CHOICE = /^To keep the data of members? (\d+).*?: (.*)$/;

export type Disaster = (typeof DISASTERS)[number];
export type Fault = (typeof OUTAGES | typeof LOSSES | typeof SPREADING)[number];
type Way = (typeof WAYS)[number];
type Command = (typeof COMMANDS)[number];

/** Additional checks that accompany one round. */
export interface RoundAudit {
  /** Whether `end` restores a backup. */
  readonly replaces: boolean;
  start(): Promise<void>;
  deleteTree(): Promise<void>;
  end(wasReset: boolean): Promise<string[]>;
}

/**
 * What has to have happened to the holder's session. It is `unknown` if servers may have lost it with their files. Only
 * with `warned`, after a warning from zkd, may the session have outlived its lock.
 */
export type LockExpectation = 'kept' | 'ended' | 'unknown' | 'warned';

export interface LockCheck {
  /** Checks the lock of a healthy ensemble, takes it if it is free, and returns a line for the transcript. */
  check(expected: LockExpectation): Promise<string>;
}

export interface DrillEnvironment extends WriteStore {
  readonly name: string;
  /** The faults that this environment cannot produce. */
  readonly without?: readonly (Fault | Disaster)[];
  /** The file that `backUp` writes, if it can be restored. */
  readonly backupFile?: string;
  readonly lock: LockCheck;
  /** Runs `zkd cluster VERB ... --json`. */
  zkd(verb: string, ...args: string[]): Promise<CommandResult>;
  injectFault(fault: Fault, member: Member, all: readonly Member[]): Promise<void>;
  injectDisaster(disaster: Disaster, victims: readonly Member[], spared: Member | undefined): Promise<void>;
  /** Ends all partitions and slowdowns. */
  heal(): Promise<void>;
  /** Gives the servers and the writers some time. */
  pass(): Promise<void>;
  /** Writes through the member, and returns the znodes that it has then. */
  writeAndRead(member: Member): Promise<readonly string[]>;
  /** Returns the znodes of a serving member, or undefined if it does not respond. */
  read(member: Member): Promise<readonly string[] | undefined>;
  /** Makes a backup and returns its znodes, or undefined if it has failed. */
  backUp(): Promise<readonly string[] | undefined>;
  audit?(seed: number): RoundAudit;
}

const step = <Kind extends string>(kinds: readonly Kind[]) => fc.tuple(fc.constantFrom(...kinds), fc.nat(14));
const steps = <Kind extends string>(kinds: readonly Kind[], minLength: number, maxLength: number) =>
  fc.array(step(kinds), { minLength, maxLength });
const faults: fc.Arbitrary<[Fault | Disaster, number][]> = fc.oneof(
  { weight: 4, arbitrary: steps([...OUTAGES, ...LOSSES], 1, 2) },
  { weight: 3, arbitrary: fc.tuple(step(SPREADING), steps(OUTAGES, 0, 1)).map(([first, rest]) => [first, ...rest]) },
  { weight: 5, arbitrary: steps(DISASTERS, 1, 1) },
  { weight: 2, arbitrary: steps(SLOWDOWNS, 2, 3) },
  // Only this one makes histories diverge.
  { weight: 1, arbitrary: steps(['revert'] as const, 1, 1) },
);

const isDisaster = (fault: Fault | Disaster): fault is Disaster => DISASTERS.some((disaster) => disaster === fault);

/** The files of a serving member can also have a branch from an earlier epoch, which the command may name. */
function choosesServedData(command: string, { mode, epoch }: Member): boolean {
  const branch = /@(0x[\da-f]+)/.exec(command)?.[1];
  return mode !== null && (branch === undefined || epochOf(BigInt(branch)) === epoch);
}

export interface RoundResult {
  readonly transcript: readonly string[];
  /** The commands that have recovered the ensemble, without their values. */
  readonly recoveries: readonly string[];
}

/** Runs one round, which starts and ends with a healthy ensemble. A failure lists all steps of the round. */
export const drill = (environment: DrillEnvironment, seed: number): Promise<RoundResult> =>
  playRound(new Round(environment), seed);

class Round implements RoundResult {
  readonly transcript: string[] = [];
  readonly recoveries: string[] = [];
  #members: readonly Member[] = [];
  /** The writes that all members had when the round started. */
  #everywhere: readonly string[] = [];
  /** The members that may be missing some of those writes through no fault of zkd. */
  readonly #damaged = new Set<number>();
  readonly #stalled = new Set<number>();
  /** A throttled member can pass zkd's check, and be too slow for the next write. */
  #isThrottled = false;
  /** Whether zkd has warned that a lock may have two holders. */
  #hasLockWarning = false;
  readonly #faults: (Fault | Disaster)[] = [];
  /** The writes in the last backup. */
  #backedUp: readonly string[] | undefined;
  #way: Way = 'advice';
  /** Selects the member whose data is kept, if zkd leaves that to the user. */
  #side = 0;
  /** The recoveries since the ensemble was last healthy. */
  #recovery: RecoveryCheck | undefined;

  constructor(readonly environment: DrillEnvironment) {}

  get #hasDisaster(): boolean {
    return this.#faults.some(isDisaster);
  }

  async play(seed: number): Promise<void> {
    const { environment } = this;
    const possible = faults.filter((all) => all.every(([fault]) => !environment.without?.includes(fault)));
    const ways = WAYS.filter((way) => way !== 'restore' || environment.backupFile !== undefined);
    const plans = fc.tuple(possible, steps(COMMANDS, 1, 2), step(ways));
    const [chosenFaults, commands, [way, side]] = await generatePlan(plans, seed);
    this.#way = way;
    this.#side = side;
    const audit = environment.audit?.(seed);
    await audit?.start();
    const earlier = [...environment.acknowledged];
    const { members } = (await this.#status()).cluster;
    this.#everywhere = earlier;
    await environment.lock.check('kept');
    const pick = (number: number): Member => members[number % members.length] as Member;
    for (const [fault, number] of chosenFaults) {
      if (isDisaster(fault)) await this.#injectDisaster(fault, pick(number));
      // Of members with the same zxid, the one with the highest id is elected.
      else await this.#injectFault(fault, pick(fault === 'diverge' ? members.length - 1 : number), members);
      this.#faults.push(fault);
      await this.#status();
    }
    await audit?.deleteTree();
    for (const [command, number] of commands) {
      await environment.pass();
      const before = this.#members;
      await this.#command(command, pick(number), members.length, seed);
      await this.#status();
      if (command !== 'down') this.#expectStalledQuorumKept(before);
    }
    await environment.heal();
    this.#isThrottled = false;
    await this.#repair();
    const wasRecovered = this.recoveries.length > 0;
    if (!wasRecovered) await this.#checkLock(this.#expectedLock());
    this.transcript.push(...((await audit?.end(wasRecovered)) ?? []));
    if (audit?.replaces) await this.#checkLock('ended');
  }

  /** A lock may have two holders only if zkd has said so. */
  #expectedLock(): LockExpectation {
    if (this.#hasLockWarning) return 'warned';
    const mayLoseSessions = this.#hasDisaster || this.#faults.includes('gap') || this.#faults.includes('diverge');
    return mayLoseSessions ? 'unknown' : 'kept';
  }

  /** Checks that no member was stopped or replaced while the quorum was only stalled. */
  #expectStalledQuorumKept(before: readonly Member[]): void {
    const isOnlySlow = this.#faults.every((fault) => SLOWDOWNS.some((slowdown) => slowdown === fault));
    if (before.some(({ state }) => state !== 'running')) this.#stalled.clear();
    if (!isOnlySlow || 2 * this.#stalled.size < before.length) return;
    const describe = ({ containerId, state }: Member): string => `${containerId} ${state}`;
    expect(this.#members.map(describe), 'the members of a stalled quorum').toEqual(before.map(describe));
  }

  async #checkLock(expected: LockExpectation): Promise<void> {
    this.transcript.push(await this.environment.lock.check(expected));
  }

  async #injectFault(fault: Fault, member: Member, all: readonly Member[]): Promise<void> {
    this.transcript.push(`${fault} ${member.mode} ${member.id}`);
    if (fault === 'throttle') this.#isThrottled = true;
    if (fault === 'stall') this.#stalled.add(member.id);
    // After a partition or a slowdown, ZooKeeper may sync a member with any leader.
    if (!HARMLESS.includes(fault) && fault !== 'unlink-all') this.#damaged.add(member.id);
    await this.environment.injectFault(fault, member, all);
  }

  async #injectDisaster(disaster: Disaster, member: Member): Promise<void> {
    const spared = disaster.endsWith('-all') ? undefined : member;
    const victims = this.#members.filter(({ id }) => id !== spared?.id);
    if (this.#way === 'restore') await this.#backUp();
    this.transcript.push(`${disaster} ${victims.map(({ id }) => id).join()}`);
    for (const { id } of victims) this.#damaged.add(id);
    await this.environment.injectDisaster(disaster, victims, spared);
  }

  #command(command: Command, member: Member, size: number, seed: number): Promise<unknown> {
    const { name } = this.environment;
    switch (command) {
      case 'backup':
        return this.#backUp();
      case 'stop':
        return this.#run('stop', name, '--member', String(member.id));
      case 'settings':
        return this.#run('up', name, '--set', `maxSessionTimeout=${20_000 + seed}`);
      case 'resize':
        return this.#run('up', name, '--size', ...(size > 3 ? ['3', '--yes'] : ['5']));
      default:
        return this.#run(command, name);
    }
  }

  async #repair(): Promise<void> {
    for (let tries = 0; ; tries += 1) {
      const { healthy, suggestions } = await this.#status();
      if (healthy) return;
      expect(tries, 'suggestions that did not help').toBeLessThan(MAX_FIXES);
      if (!(await this.#decide(suggestions)))
        for (const suggestion of suggestions) await this.#decide(await this.#follow(suggestion));
      await this.environment.pass();
    }
  }

  /** Starts a recovery if one is suggested. Returns false if none is. */
  async #decide(suggestions: readonly string[]): Promise<boolean> {
    const { name, backupFile = '' } = this.environment;
    const rescue = `zkd cluster rescue ${name}`;
    const accept = `zkd cluster up ${name} --accept-data-loss`;
    const offered = suggestions.find((text) => text === rescue || text === accept);
    if (offered === undefined && !suggestions.some((text) => CHOICE.test(text))) return false;
    if (offered === accept) expect(this.#hasDisaster, 'zkd reports a loss, but a quorum had all writes').toBe(true);
    const way = this.#way;
    this.#way = 'advice';
    if (way === 'restore' && this.#backedUp) {
      const restore = `zkd cluster restore ${backupFile} ${name} --replace --accept-data-loss`;
      await this.#recover(restore, () => this.#backedUp ?? []);
    } else if (offered === undefined) await this.#choose(suggestions);
    else {
      const command = { advice: offered, restore: offered, rescue, accept }[way];
      await this.#choose(await this.#recover(command, (files) => this.#selectBestWrites(files)));
    }
    return true;
  }

  /** Returns the writes that zkd has to keep if it chooses the source: those that a server could certainly load. */
  #selectBestWrites(files: readonly MemberWrites[]): string[] {
    const inSnapshots = this.#hasDisaster ? files.flatMap((member) => member.inSnapshots) : [];
    return [...inSnapshots, ...this.#selectUndamagedWrites(files)];
  }

  #selectUndamagedWrites(files: readonly MemberWrites[]): string[] {
    const undamaged = files.filter(({ id }) => !this.#damaged.has(id) && !this.#faults.includes('unlink-all'));
    return undamaged.flatMap(({ inSnapshots, inLogs }) => [...inSnapshots, ...inLogs]);
  }

  /** If zkd leaves it to the user whose data to keep, keeps that of any member that it offers. */
  async #choose(suggestions: readonly string[]): Promise<void> {
    const choices = suggestions.flatMap((text) => {
      const [, id, command = ''] = CHOICE.exec(text) ?? [];
      return this.#members.filter((member) => member.id === Number(id)).map((member) => ({ member, command }));
    });
    const choice = choices[this.#side % choices.length];
    if (!choice) return;
    if (!this.#hasDisaster && !this.#recovery) await this.#expectCompleteMember(choices.map(({ member }) => member));
    const { member } = choice;
    const command = choice.command.replace(/ --dry-run$/, '');
    const served = choosesServedData(command, member) ? await this.environment.read(member) : undefined;
    await this.#recover(
      command,
      (files) => served ?? this.#selectUndamagedWrites(files.filter(({ id }) => id === member.id)),
    );
  }

  async #expectCompleteMember(members: readonly Member[]): Promise<void> {
    const earlier = [...this.environment.acknowledged];
    for (const member of members) {
      const found = new Set(await this.environment.writeAndRead(member));
      if (earlier.every((znode) => found.has(znode))) return;
    }
    throw new Error('No member that zkd offers to keep has all writes');
  }

  /** Runs a command that may recover the ensemble, and returns its suggestions if it fails. */
  async #recover(
    command: string,
    selectRequired: (files: readonly MemberWrites[]) => readonly string[],
  ): Promise<readonly string[]> {
    const { environment } = this;
    const [, , verb = '', ...args] = command.split(' ');
    const earlier = [...environment.acknowledged];
    const ids = this.#members.map(({ id }) => id);
    const files = await searchMembers(environment, environment.name, ids);
    const result = await this.#execute(verb, verb === 'rescue' ? [...args, '--yes'] : args);
    this.transcript.push(...warningsOf(result).map((line) => `  ${line}`));
    const hasRecovered = verb === 'restore' ? result.exitCode === 0 : result.stderr.includes('ends all sessions');
    if (!hasRecovered) return suggestionsOf(result);
    this.recoveries.push([verb, ...args.filter((arg) => arg.startsWith('--'))].join(' '));
    this.#everywhere = [];
    this.#recovery ??= new RecoveryCheck(environment, earlier, files);
    await this.#recovery.add(result, selectRequired(files));
    return [];
  }

  async #follow(suggestion: string): Promise<readonly string[]> {
    const command = suggestion.replace(IF_NOT_RECOVERED, '');
    if (command !== suggestion && (await this.#status()).healthy) return [];
    // The environment sets its own time limits.
    const [, , verb = '', ...args] = command.replace(/ --timeout \S+/, '').split(' ');
    expect(command).toMatch(/^zkd cluster (up|stop|restart|logs|wait) /);
    if (verb === 'logs') return [];
    // After `down`, only `up` can see a loss. Its error names only the flag to add.
    const next = await this.#run(verb, ...args);
    if (next.includes(USE_YES)) return this.#run(verb, ...args, '--yes');
    return next.map((text) =>
      text === `Run the same command with ${ACCEPT_DATA_LOSS}` ? `${suggestion} --accept-data-loss` : text,
    );
  }

  /** Runs a command, and returns its suggestions if it fails. */
  async #run(verb: string, ...args: string[]): Promise<readonly string[]> {
    return suggestionsOf(await this.#execute(verb, args));
  }

  async #execute(verb: string, args: readonly string[]): Promise<CommandResult> {
    const result = await this.environment.zkd(verb, ...args);
    const command = `${verb} ${args.slice(1).join(' ')}`;
    if (suggestionsOf(result).includes(USE_YES)) this.transcript.push(`${command}: requires confirmation`);
    else recordOutcome(this.transcript, command, result);
    this.#hasLockWarning ||= result.stderr.includes('may have two holders');
    return result;
  }

  async #status(): Promise<StatusDocument> {
    const status = (await this.environment.zkd('status', this.environment.name)).document as StatusDocument;
    this.transcript.push(
      `  ${status.causes.map(({ member, cause }) => `${member}: ${cause}`).join('; ') || 'healthy'}`,
    );
    const { members } = status.cluster;
    this.#members = members;
    if (status.healthy && !this.#isThrottled) {
      await this.#settleRecovery();
      for (const member of members)
        await this.#expectAll(`member ${member.id}`, () => this.environment.writeAndRead(member));
    } else
      for (const member of members.filter(({ id, mode }) => mode !== null && !this.#damaged.has(id)))
        await this.#expectAll(`undamaged member ${member.id}`, () => this.environment.read(member), this.#everywhere);
    return status;
  }

  async #settleRecovery(): Promise<void> {
    const [member] = this.#members;
    if (!this.#recovery || !member) return;
    await this.#checkLock('ended');
    const earlier = [...this.environment.acknowledged];
    this.transcript.push(this.#recovery.settle(earlier, await this.environment.writeAndRead(member)));
    this.#recovery = undefined;
  }

  #backUp(): Promise<void> {
    const read = async (): Promise<readonly string[] | undefined> => {
      const znodes = await this.environment.backUp();
      this.transcript.push(`backup: ${znodes?.length ?? 'failed'}`);
      this.#backedUp = znodes ?? this.#backedUp;
      return znodes;
    };
    return this.#expectAll('the backup', read, this.#hasDisaster ? [] : undefined);
  }

  async #expectAll(
    where: string,
    read: () => Promise<readonly string[] | undefined>,
    expected: readonly string[] = [...this.environment.acknowledged],
  ): Promise<void> {
    const found = new Set((await read()) ?? expected);
    expect(expected.filter((znode) => !found.has(znode)).slice(0, 5), `writes missing from ${where}`).toEqual([]);
  }
}

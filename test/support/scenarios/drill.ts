/**
 * Runs random rounds of faults and commands on one ensemble, real or fake. Each round ends with the commands that zkd
 * suggests. It checks that "healthy" is true, that a backup has all earlier writes, that no command removes writes from
 * an undamaged member, and that only a confirmed command loses any.
 */
import fc from 'fast-check';
import { expect } from 'vitest';
import type { Member, StatusDocument } from '../scenario.js';

/** `lag`: the member is stopped, and falls so far behind that it gets a snapshot. */
const OUTAGES = ['kill', 'pause', 'partition', 'lag'] as const;
/** `damage` keeps the server from loading its data. `unlink` removes the logs of a server that keeps running. */
const LOSSES = ['empty', 'damage', 'unlink'] as const;
/**
 * Only outages follow these, or ZooKeeper itself could lose the last good copy. After `gap`, a member starts without
 * some old writes; after `diverge` it also leads. `unlink-all` affects all running servers.
 */
const SPREADING = ['gap', 'diverge', 'unlink-all'] as const;
const COMMANDS = ['up', 'restart', 'settings', 'resize', 'stop', 'start', 'down', 'backup'] as const;
const MAX_FIXES = 12;

/** `wipe` removes the logs of all members of a stopped ensemble, after a backup. */
export type Fault = (typeof OUTAGES | typeof LOSSES | typeof SPREADING)[number] | 'wipe';
type Command = (typeof COMMANDS)[number];

/** Additional checks that accompany one round. */
export interface RoundAudit {
  start(): Promise<void>;
  deleteTree(): Promise<void>;
  end(wasReset: boolean): Promise<string[]>;
}

export interface DrillEnvironment {
  readonly name: string;
  /** Names of the znodes whose creation was acknowledged. */
  readonly acknowledged: Set<string>;
  /** The faults that this environment cannot produce. */
  readonly without?: readonly Fault[];
  /** The file that `backUp` writes. */
  readonly backupFile?: string;
  /** Runs `zkd cluster VERB ... --json`. */
  zkd(verb: string, ...args: string[]): Promise<{ readonly exitCode: number; readonly document: unknown }>;
  injectFault(fault: Fault, member: Member, all: readonly Member[]): Promise<void>;
  /** Ends all partitions. */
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
const faults: fc.Arbitrary<[Fault, number][]> = fc.oneof(
  { weight: 6, arbitrary: steps([...OUTAGES, ...LOSSES], 1, 2) },
  { weight: 5, arbitrary: fc.tuple(step(SPREADING), steps(OUTAGES, 0, 1)).map(([first, rest]) => [first, ...rest]) },
  { weight: 1, arbitrary: steps(['wipe'] as const, 1, 1) },
);

/** Runs one round, which starts and ends with a healthy ensemble. A failure lists all steps of the round. */
export async function drill(environment: DrillEnvironment, seed: number): Promise<string[]> {
  const round = new Round(environment);
  try {
    await round.play(seed);
    return round.transcript;
  } catch (cause) {
    throw new Error([`Round ${seed}:`, ...round.transcript].join('\n'), { cause });
  }
}

class Round {
  readonly transcript: string[] = [];
  /** The writes that all members had when the round started. */
  #everywhere: readonly string[] = [];
  /** The members that may be missing some of those writes through no fault of zkd. */
  readonly #damaged = new Set<number>();
  /** The writes in the backup that was made before all logs were removed. */
  #backedUp: readonly string[] | undefined;
  #wasReset = false;

  constructor(readonly environment: DrillEnvironment) {}

  async play(seed: number): Promise<void> {
    const { environment } = this;
    const possible = faults.filter((all) => all.every(([fault]) => !environment.without?.includes(fault)));
    const [[chosenFaults, commands] = [[], []]] = fc.sample(fc.tuple(possible, steps(COMMANDS, 1, 2)), {
      seed,
      numRuns: 1,
      unbiased: true,
    });
    const audit = environment.audit?.(seed);
    await audit?.start();
    const earlier = [...environment.acknowledged];
    const { members } = (await this.#status()).cluster;
    this.#everywhere = earlier;
    const pick = (number: number): Member => members[number % members.length] as Member;
    for (const [fault, number] of chosenFaults) {
      // Of members with the same zxid, the one with the highest id is elected.
      await this.#injectFault(fault, pick(fault === 'diverge' ? members.length - 1 : number), members);
      await this.#status();
    }
    await audit?.deleteTree();
    for (const [command, number] of commands) {
      await environment.pass();
      await this.#command(command, pick(number), members.length, seed);
      await this.#status();
    }
    await environment.heal();
    await this.#repair();
    this.transcript.push(...((await audit?.end(this.#wasReset)) ?? []));
  }

  async #injectFault(fault: Fault, member: Member, all: readonly Member[]): Promise<void> {
    this.transcript.push(`${fault} ${member.mode} ${member.id}`);
    if (fault === 'wipe') {
      this.#backedUp = await this.environment.backUp();
      await this.#run('stop', this.environment.name);
    }
    // After a partition, ZooKeeper may sync a member with any leader.
    if (!['kill', 'pause', 'lag', 'unlink-all', 'wipe'].includes(fault)) this.#damaged.add(member.id);
    await this.environment.injectFault(fault, member, all);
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
      const { healthy, suggestions, cluster } = await this.#status();
      if (healthy) return;
      expect(tries, 'suggestions that did not help').toBeLessThan(MAX_FIXES);
      if (!(await this.#decide(suggestions, cluster.members)))
        for (const suggestion of suggestions) await this.#decide(await this.#follow(suggestion), cluster.members);
      await this.environment.pass();
    }
  }

  /** Follows the suggestion that needs the user's consent and loses the least. Returns false if there is none. */
  async #decide(suggestions: readonly string[], members: readonly Member[]): Promise<boolean> {
    const { name, backupFile = '' } = this.environment;
    const choice = await this.#choose(suggestions, members);
    if (choice !== undefined) await this.#follow(choice);
    else if (suggestions.includes(`zkd cluster rescue ${name}`))
      await this.#reset(this.#everywhere, 'rescue', name, '--yes');
    else if (suggestions.some((text) => text.includes('zkd cluster restore FILE'))) {
      expect(this.#backedUp, 'zkd suggests a backup, although the members had all writes').toBeDefined();
      await this.#reset(this.#backedUp ?? [], 'restore', backupFile, name, '--replace', '--accept-data-loss');
    } else return false;
    return true;
  }

  /** Runs a command that may lose all earlier writes but the `kept` ones. */
  async #reset(kept: readonly string[], verb: string, ...args: string[]): Promise<void> {
    const { acknowledged } = this.environment;
    const earlier = [...acknowledged];
    await this.#run(verb, ...args);
    const staying = new Set(kept);
    for (const znode of earlier) if (!staying.has(znode)) acknowledged.delete(znode);
    this.#wasReset = true;
  }

  /** If zkd leaves it to the user whose data to keep, returns the command that keeps a member with all writes. */
  async #choose(suggestions: readonly string[], members: readonly Member[]): Promise<string | undefined> {
    const choices = suggestions.flatMap((text) => {
      const [, id, command = ''] = /^To keep the data of members? (\d+).*?: (.*)$/.exec(text) ?? [];
      return members.filter((member) => member.id === Number(id)).map((member) => ({ member, command }));
    });
    if (choices.length === 0) return undefined;
    const earlier = [...this.environment.acknowledged];
    for (const { member, command } of choices) {
      const found = new Set(await this.environment.writeAndRead(member));
      if (earlier.every((znode) => found.has(znode))) return command;
    }
    throw new Error('No member that zkd offers to keep has all writes');
  }

  async #follow(suggestion: string): Promise<readonly string[]> {
    const [, , verb = '', ...args] = suggestion.split(' ');
    expect(suggestion).toMatch(/^zkd cluster (up|stop|restart|logs) /);
    return verb === 'logs' ? [] : this.#run(verb, ...args);
  }

  /** Runs a command, and returns its suggestions if it fails. */
  async #run(verb: string, ...args: string[]): Promise<readonly string[]> {
    const { exitCode, document } = await this.environment.zkd(verb, ...args);
    const { error } = document as { error?: { message: string; suggestions: string[] } };
    this.transcript.push(
      `${verb} ${args.slice(1).join(' ')}: ${exitCode} ${error?.message.replace(/\n +\|.*/g, '') ?? ''}`,
    );
    expect([1, 2], 'a failure that zkd has not foreseen').not.toContain(exitCode);
    return error?.suggestions ?? [];
  }

  async #status(): Promise<StatusDocument> {
    const status = (await this.environment.zkd('status', this.environment.name)).document as StatusDocument;
    this.transcript.push(
      `  ${status.causes.map(({ member, cause }) => `${member}: ${cause}`).join('; ') || 'healthy'}`,
    );
    const { members } = status.cluster;
    if (status.healthy)
      for (const member of members)
        await this.#expectAll(`member ${member.id}`, () => this.environment.writeAndRead(member));
    else
      for (const member of members.filter(({ id, mode }) => mode !== null && !this.#damaged.has(id)))
        await this.#expectAll(`undamaged member ${member.id}`, () => this.environment.read(member), this.#everywhere);
    return status;
  }

  #backUp(): Promise<void> {
    return this.#expectAll('the backup', async () => {
      const znodes = await this.environment.backUp();
      this.transcript.push(`backup: ${znodes?.length ?? 'failed'}`);
      return znodes;
    });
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

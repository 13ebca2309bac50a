/**
 * Random rounds of faults and commands on one ensemble, real or fake. Each round ends with the commands that zkd
 * suggests. It checks that "healthy" is true, that a backup has all earlier writes, and that only a command with
 * consent loses one.
 */
import fc from 'fast-check';
import { expect } from 'vitest';
import type { Member, StatusDocument } from '../story.js';

const FAULTS = ['kill', 'pause', 'partition', 'empty', 'damage', 'gap'] as const;
const COMMANDS = ['up', 'restart', 'resize', 'stop', 'start', 'down', 'backup'] as const;
const MOST_CURES = 12;

/** `damage` keeps the server from loading its data. With a `gap` it starts, and lacks old writes. */
export type Fault = (typeof FAULTS)[number];

export interface DrillGround {
  readonly name: string;
  /** Names of the znodes whose creation was acknowledged. */
  readonly acknowledged: Set<string>;
  /** Runs `zkd cluster VERB ... --json`. */
  zkd(verb: string, ...args: string[]): Promise<{ readonly exitCode: number; readonly document: unknown }>;
  harm(fault: Fault, member: Member, all: readonly Member[]): Promise<void>;
  /** Ends all partitions. */
  heal(): Promise<void>;
  /** Gives the servers and the writers some time. */
  pass(): Promise<void>;
  /** Writes through the member, and returns the znodes that it has then. */
  writeAndRead(member: Member): Promise<readonly string[]>;
  /** The znodes in a new backup; undefined if it has failed. */
  backUp(): Promise<readonly string[] | undefined>;
}

const steps = <Kind extends string>(kinds: readonly Kind[]) =>
  fc.array(fc.tuple(fc.constantFrom(...kinds), fc.nat(14)), { minLength: 1, maxLength: 2 });
/** A member with a gap would be the only one left to copy from, if others lost their data too. */
const faults = steps(FAULTS).filter(
  (all) => !all.some(([kind]) => kind === 'gap') || all.filter(([kind]) => FAULTS.indexOf(kind) > 2).length === 1,
);

/** One round, which begins and ends with a healthy ensemble. A failure tells all its steps. */
export async function drill(ground: DrillGround, seed: number): Promise<string[]> {
  const round = new Round(ground);
  try {
    await round.play(seed);
    return round.story;
  } catch (cause) {
    throw new Error([`Round ${seed}:`, ...round.story].join('\n'), { cause });
  }
}

class Round {
  readonly story: string[] = [];

  constructor(readonly ground: DrillGround) {}

  async play(seed: number): Promise<void> {
    const { ground } = this;
    const [[harms, commands] = [[], []]] = fc.sample(fc.tuple(faults, steps(COMMANDS)), {
      seed,
      numRuns: 1,
      unbiased: true,
    });
    const everywhere = new Set(ground.acknowledged);
    const { members } = (await this.#status()).cluster;
    const pick = (number: number): Member => members[number % members.length] as Member;
    for (const [fault, number] of harms) {
      this.story.push(`${fault} ${pick(number).mode} ${pick(number).id}`);
      await ground.harm(fault, pick(number), members);
      await this.#status();
    }
    for (const [command, number] of commands) {
      await ground.pass();
      if (command === 'backup') await this.#backUp();
      else if (command === 'stop') await this.#run('stop', ground.name, '--member', String(pick(number).id));
      else if (command === 'resize')
        await this.#run('up', ground.name, '--size', ...(members.length > 3 ? ['3', '--yes'] : ['5']));
      else await this.#run(command, ground.name);
      await this.#status();
    }
    await ground.heal();
    await this.#cure(everywhere);
  }

  async #cure(everywhere: ReadonlySet<string>): Promise<void> {
    const { acknowledged } = this.ground;
    for (let tries = 0; ; tries += 1) {
      const { healthy, suggestions, cluster } = await this.#status();
      if (healthy) return;
      expect(tries, 'suggestions that did not help').toBeLessThan(MOST_CURES);
      for (const suggestion of await this.#choose(suggestions, cluster.members)) {
        const advice = await this.#follow(suggestion);
        if (![suggestion, ...advice].includes(`zkd cluster rescue ${this.ground.name}`)) continue;
        const recent = [...acknowledged].filter((znode) => !everywhere.has(znode));
        await this.#run('rescue', this.ground.name, '--yes');
        for (const znode of recent) acknowledged.delete(znode);
      }
      await this.ground.pass();
    }
  }

  /** If zkd leaves it to the user whose data to keep, returns the command that keeps a member with all writes. */
  async #choose(suggestions: readonly string[], members: readonly Member[]): Promise<readonly string[]> {
    const choices = suggestions.flatMap((text) => {
      const [, id, command = ''] = /^To keep the data of members? (\d+).*?: (.*)$/.exec(text) ?? [];
      return members.filter((member) => member.id === Number(id)).map((member) => ({ member, command }));
    });
    if (choices.length === 0) return suggestions;
    const earlier = [...this.ground.acknowledged];
    for (const { member, command } of choices) {
      const found = new Set(await this.ground.writeAndRead(member));
      if (earlier.every((znode) => found.has(znode))) return [command];
    }
    throw new Error('No member that zkd offers to keep has all writes');
  }

  async #follow(suggestion: string): Promise<readonly string[]> {
    const [, , verb = '', ...args] = suggestion.split(' ');
    expect(suggestion).toMatch(/^zkd cluster (up|stop|restart|rescue|logs) /);
    return verb === 'logs' || verb === 'rescue' ? [] : this.#run(verb, ...args);
  }

  /** Returns what a failure suggests. */
  async #run(verb: string, ...args: string[]): Promise<readonly string[]> {
    const { exitCode, document } = await this.ground.zkd(verb, ...args);
    const { error } = document as { error?: { message: string; suggestions: string[] } };
    this.story.push(`${verb} ${args.slice(1).join(' ')}: ${exitCode} ${error?.message.replace(/\n +\|.*/g, '') ?? ''}`);
    expect([1, 2], 'a failure that zkd has not foreseen').not.toContain(exitCode);
    return error?.suggestions ?? [];
  }

  async #status(): Promise<StatusDocument> {
    const status = (await this.ground.zkd('status', this.ground.name)).document as StatusDocument;
    this.story.push(`  ${status.causes.map(({ member, cause }) => `${member}: ${cause}`).join('; ') || 'healthy'}`);
    if (status.healthy)
      for (const member of status.cluster.members)
        await this.#expectAll(`member ${member.id}`, () => this.ground.writeAndRead(member));
    return status;
  }

  #backUp(): Promise<void> {
    return this.#expectAll('the backup', async () => {
      const znodes = await this.ground.backUp();
      this.story.push(`backup: ${znodes?.length ?? 'failed'}`);
      return znodes;
    });
  }

  async #expectAll(where: string, read: () => Promise<readonly string[] | undefined>): Promise<void> {
    const earlier = [...this.ground.acknowledged];
    const found = new Set((await read()) ?? earlier);
    expect(earlier.filter((znode) => !found.has(znode)).slice(0, 5), `writes that ${where} lacks`).toEqual([]);
  }
}

/** One round: a random past, an accident, and zkd's advice, which a ledger of acknowledged writes evaluates. */
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect } from 'vitest';
import { messageOf } from '../../../../src/errors.js';
import { fetchStatus } from '../../scenario.js';
import { writesIn } from '../drill-recovery.js';
import { generatePlan } from '../drill-rounds.js';
import { ACCIDENTS, type Accident, type Outcome } from './accidents.js';
import { Client, readTree } from './client.js';
import { Copies, listOmittedWrites, type Unpacked } from './copies.js';
import { findBestStates, findMissing, summarize, type State } from './files.js';
import { AdviceFollower, hasChoice, listChoices, listCommands, REFUSED, type Diagnosis } from './operator.js';
import { EVENTS, FAILOVERS, growFromStandalone, type Scene } from './past.js';
import {
  control,
  createPlainServers,
  startManagedServers,
  toServer,
  waitForLeader,
  type Server,
  type Servers,
  type Shape,
} from './servers.js';

const MAX_REPAIRS = 3;
const ALARM = /lost (acknowledged )?(writes|data)/;
const RECOVERY = /cluster (rescue|restore)|--accept-data-loss/;

type EventName = keyof typeof EVENTS;

export interface Plan {
  readonly shape: Shape;
  readonly past: readonly EventName[];
  readonly accident: Accident;
}

const eventsOf = (table: object): fc.Arbitrary<EventName> => fc.constantFrom(...(Object.keys(table) as EventName[]));
const hashOf = (text: string): number => createHash('sha1').update(text).digest().readInt32BE();
const oneIn = (count: number): fc.Arbitrary<boolean> => fc.nat(count - 1).map((value) => value === 0);

/** Returns the plan for a seed. Consecutive seeds take the accidents in turn, and zkd manages every fourth ensemble. */
export async function planRound(seed: number): Promise<Plan> {
  const { isLarge, hasObserver, isGrown, before, failover, after } = await generatePlan(
    fc.record({
      isLarge: oneIn(5),
      hasObserver: oneIn(4),
      isGrown: oneIn(4),
      before: fc.array(eventsOf(EVENTS), { maxLength: 2 }),
      failover: eventsOf(FAILOVERS),
      after: fc.array(eventsOf(EVENTS), { maxLength: 2 }),
    }),
    // The generator starts with similar values for consecutive seeds.
    hashOf(String(seed)),
  );
  const isManaged = seed % 4 === 0;
  const accidents = ACCIDENTS.filter(({ needsEmptyVoters }) => !isManaged || !needsEmptyVoters);
  const managedCount = Math.floor(seed / 4);
  // The few managed rounds skip every other accident, so that they reach the end of the table.
  const turn = isManaged ? 2 * managedCount - 1 : seed - managedCount - 1;
  return {
    shape: { isManaged, voterCount: isLarge ? 5 : 3, hasObserver, isGrown: isGrown && !isManaged },
    past: [...before, failover, ...after],
    accident: accidents.at(turn % accidents.length) as Accident,
  };
}

export function describePlan({ shape, accident }: Plan): string {
  const { isManaged, voterCount, hasObserver, isGrown } = shape;
  const servers = `${voterCount} ${isManaged ? 'managed' : 'external'} servers${hasObserver ? ' and an observer' : ''}`;
  return `${servers}${isGrown ? ', grown from one' : ''}: ${accident.name}`;
}

/** What the ledger knows after the accident. */
interface Truth {
  readonly outcome: Outcome;
  readonly copies: Copies;
  /** The replayable states that no other one contains. The first continues the original history. */
  readonly best: readonly State[];
  /** Whether zkd has to report that the quorum has lost writes. */
  readonly requiresAlarm: boolean;
  /** The writes that the ensemble must have in the end. */
  readonly required: State;
}

export class Round {
  readonly transcript: string[] = [];
  readonly client = new Client();
  readonly #startedAt = Date.now();

  /** `name` is the prefix of the containers, and `folder` receives the copies and the runbooks. */
  constructor(
    private readonly name: string,
    private readonly folder: string,
  ) {}

  async play(seed: number): Promise<void> {
    const plan = await planRound(seed);
    const scene = await this.#start(plan.shape, seed);
    for (const event of plan.past) {
      this.#note(event);
      await EVENTS[event](scene);
      await this.#resumeWriting(scene.servers);
    }
    const truth = await this.#injectAccident(plan.accident, scene);
    const errors: unknown[] = [];
    const collect = (error: unknown): void => {
      this.#note(`Failed: ${messageOf(error)}`);
      errors.push(error);
    };
    // The two checks are independent, and both results help to find a fault.
    await this.#checkUnpack(truth).catch(collect);
    await this.#checkAdvice(scene.servers, truth).catch(collect);
    if (errors.length > 0) throw errors[0];
  }

  #note(text: string): void {
    this.transcript.push(`${((Date.now() - this.#startedAt) / 1000).toFixed(1).padStart(5)} s  ${text}`);
  }

  async #start(shape: Shape, seed: number): Promise<Scene> {
    const servers = await (shape.isManaged ? startManagedServers : createPlainServers)(this.name, shape);
    let shuffleCount = 0;
    const scene: Scene = {
      servers,
      client: this.client,
      formerLeaders: [],
      note: (line) => this.#note(`  ${line}`),
      shuffle(list) {
        shuffleCount += 1;
        const rankOf = ({ id }: Server) => hashOf(`${seed} ${shuffleCount} ${id}`);
        return list.toSorted((a, b) => rankOf(a) - rankOf(b));
      },
    };
    if (shape.isGrown) await growFromStandalone(scene);
    else if (!shape.isManaged) await control('start', servers.all);
    await this.#resumeWriting(servers);
    return scene;
  }

  async #resumeWriting(servers: Servers): Promise<void> {
    await waitForLeader(servers.all);
    this.client.start(servers.all);
    await this.client.waitForWrites(8);
  }

  async #injectAccident(accident: Accident, scene: Scene): Promise<Truth> {
    const { ledger } = this.client;
    this.#note(`Accident: ${accident.name}`);
    const outcome = await accident.happen(scene);
    await this.client.stop();
    const copies = await Copies.take(scene.servers, join(this.folder, 'copies'));
    const lost = outcome.kind === 'loss' ? ledger.filter(({ name }) => !outcome.tree.has(name)) : ledger;
    const best = findBestStates(copies.folders, ledger, lost);
    const [original = []] = best;
    const states = best.map((state) => summarize(state.map(({ name }) => name)));
    this.#note(`Acknowledged writes: ${ledger.length}. Replayable: ${states.join(', or ')}`);
    const facts = { outcome, copies, best };
    if (outcome.kind === 'harmless') return { ...facts, requiresAlarm: false, required: [...ledger] };
    if (outcome.kind === 'outage') return { ...facts, requiresAlarm: false, required: original };
    const requiresAlarm = outcome.isEvident && findMissing(original, outcome.tree).length > 0;
    const served = ledger.filter(({ name }) => outcome.tree.has(name));
    return { ...facts, requiresAlarm, required: requiresAlarm && !outcome.isAccepted ? original : served };
  }

  /** Checks that `unpack` prepares or offers each of the best states, and prompts only after a loss. */
  async #checkUnpack(truth: Truth): Promise<void> {
    const { outcome, copies, best } = truth;
    const { exitCode, output, tree } = await copies.unpack();
    this.#note([`$ zkd cluster unpack: exit code ${exitCode}`, ...output.split('\n')].join('\n  '));
    const mayAsk = outcome.kind === 'loss' || (outcome.kind === 'harmless' && outcome.looksLikeLoss);
    expect(mayAsk ? [0, REFUSED] : [0], 'the exit code of unpack').toContain(exitCode);
    if (exitCode === 0) await this.#checkPreparedData({ exitCode, output, tree }, truth);
    const trees = [tree];
    for (const choice of listChoices(output)) trees.push((await copies.unpack(choice)).tree);
    if (outcome.kind === 'harmless' && exitCode === REFUSED)
      expect(summarize(findMissing(truth.required, trees[1] ?? tree)), 'writes that the first choice loses').toBe(
        'none',
      );
    const unreachable = best.filter((state) => trees.every((each) => findMissing(state, each).length > 0));
    const descriptions = unreachable.map((state) => summarize(state.map(({ name }) => name)));
    expect(descriptions, 'replayable states that unpack neither prepares nor offers').toEqual([]);
  }

  /** Checks that the data has the required writes, and that the output accounts for the others in the logs. */
  async #checkPreparedData({ output, tree }: Unpacked, { outcome, copies, required }: Truth): Promise<void> {
    expect(summarize(findMissing(required, tree)), 'required writes that unpack omits').toBe('none');
    const logged = copies.searchLogs();
    const omitted = this.client.ledger.filter(({ name }) => logged.has(name) && !tree.has(name));
    const unlisted = findMissing(omitted, await listOmittedWrites(output));
    expect(summarize(unlisted), 'omitted writes that no suggested command lists').toBe('none');
    if (outcome.kind === 'outage' && omitted.length > 0)
      expect(output, 'unpack counts the lost writes').toMatch(/^loss: .*\b\d+ writes?\b/m);
  }

  async #checkAdvice(servers: Servers, truth: Truth): Promise<void> {
    const { recoveries } = await this.#followAdvice(servers, truth);
    await this.#checkResult(servers, truth, recoveries);
  }

  async #followAdvice(servers: Servers, truth: Truth): Promise<AdviceFollower> {
    const note = (text: string): void => this.#note(text);
    const follower = new AdviceFollower(servers, this.folder, note, (names) => chooseBest(names, truth));
    // The doctor reads the servers one after another, so new writes must not look like a difference.
    if (truth.outcome.kind === 'harmless') this.client.start(servers.all);
    let diagnosis = await follower.diagnose();
    checkFirstDiagnosis(diagnosis, truth, servers);
    for (let count = 0; count < MAX_REPAIRS && needsRepair(diagnosis); count += 1) {
      if (truth.outcome.kind === 'harmless') expectNoAlarm(diagnosis);
      await (hasChoice(diagnosis)
        ? this.#decide(follower, diagnosis, truth)
        : follower.follow(listCommands(diagnosis)));
      await waitForStartedServers(await listServers(servers));
      diagnosis = await follower.diagnose();
    }
    await this.client.stop();
    expectNoAlarm(diagnosis);
    expect(needsRepair(diagnosis), `the ensemble needs more than ${MAX_REPAIRS} repairs`).toBe(false);
    return follower;
  }

  /** Lists the writes that the quorum has lost, and then goes back to them or keeps the current data. */
  async #decide(follower: AdviceFollower, diagnosis: Diagnosis, { outcome, copies }: Truth): Promise<void> {
    if (outcome.kind !== 'loss') throw new Error('The doctor offers a choice, although no write is lost');
    const listed = writesIn(await follower.listLostWrites(diagnosis));
    const logged = copies.searchLogs();
    const lost = this.client.ledger.filter(({ name }) => logged.has(name) && !outcome.tree.has(name));
    expect(summarize(findMissing(lost, new Set(listed))), 'lost writes that the first step does not list').toBe('none');
    await (outcome.isAccepted ? follower.keepCurrentData(diagnosis) : follower.goBack(diagnosis));
    if (outcome.isAccepted) expect(follower.recoveries, 'recoveries that were needed').toEqual([]);
  }

  async #checkResult(servers: Servers, { outcome, required }: Truth, recoveries: readonly string[]): Promise<void> {
    const { ledger } = this.client;
    for (const server of await listServers(servers)) {
      const tree = await readTree(server);
      const missing = findMissing(outcome.kind === 'harmless' ? ledger : required, tree);
      expect(summarize(missing), `writes that member ${server.id} must have, but does not`).toBe('none');
      if (recoveries.length > 0 && findMissing(ledger, tree).length > 0)
        expect(recoveries.join('\n'), 'the recovery reports its loss').toMatch(/^loss: |writes.* lost/m);
    }
    this.#note('All members have the required writes');
  }
}

/** Returns the current members, because a rescue replaces some of those that zkd manages. */
const listServers = async ({ all, cluster }: Servers): Promise<readonly Server[]> =>
  cluster === undefined ? all : (await fetchStatus(cluster)).cluster.members.map(toServer);

/** Gives the servers that a repair has started the time to join. The doctor reports those that do not. */
const waitForStartedServers = (servers: readonly Server[]): Promise<unknown> =>
  waitForLeader(servers, 20_000).catch(() => undefined);

/** Returns the name that keeps most of the required writes, as an operator who knows the applications would. */
async function chooseBest(names: readonly string[], { outcome, copies, required }: Truth): Promise<string> {
  expect(outcome.kind, 'a recovery requires a choice, although only one history has acknowledged writes').toBe('loss');
  const counts: number[] = [];
  for (const name of names) counts.push(findMissing(required, (await copies.unpack(name)).tree).length);
  return names[counts.indexOf(Math.min(...counts))] ?? '';
}

const needsRepair = ({ conclusion }: Diagnosis): boolean => ['down', 'degraded'].includes(conclusion.state);

function listAlarms(diagnosis: Diagnosis): string[] {
  const failures = diagnosis.checks.filter(({ status }) => status === 'fail').map(({ message }) => message);
  return [...diagnosis.conclusion.causes, ...failures].filter((text) => ALARM.test(text));
}

function expectNoAlarm(diagnosis: Diagnosis): void {
  const recoveries = listCommands(diagnosis).filter((command) => RECOVERY.test(command));
  expect([...listAlarms(diagnosis), ...recoveries], 'false alarms').toEqual([]);
}

/** Checks that the doctor reports a loss, or warns against starting a member that may have lost writes. */
function checkFirstDiagnosis(diagnosis: Diagnosis, { outcome, requiresAlarm }: Truth, { cluster }: Servers): void {
  if (requiresAlarm) expect(listAlarms(diagnosis), 'alarms about the lost writes').not.toEqual([]);
  if (outcome.kind !== 'loss' || outcome.hasRejoined || cluster !== undefined) return;
  const copies = diagnosis.checks.find(({ id }) => id === 'copies');
  expect(['warn', 'fail'], 'the status of the check "copies"').toContain(copies?.status);
}

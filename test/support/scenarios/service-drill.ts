/**
 * Runs random rounds of commands and faults on a service behind a balancer, real or fake, under steady traffic. If a
 * command fails, the round follows zkd's suggestions until it succeeds. After every exit code 0, the balancer must
 * serve exactly the intended replicas with the intended settings and files. Only an injected crash or an outage that
 * zkd has announced may fail a request.
 *
 * A rejected value must not be tried again. After a restore or a recreation, the drill repeats the drains, as the
 * manual advises. On fakes, a backup and a restore only copy the znodes.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect } from 'vitest';
import type { Engine } from '../../../src/engine/index.js';
import { retryUntil, waitUntil } from '../../../src/runtime/async/retry-until.js';
import type { Cluster, StatusDocument } from '../scenario.js';
import type { CommandResult } from './drill-recovery.js';
import { generatePlan, playRound, recordOutcome, suggestionsOf, warningsOf } from './drill-rounds.js';
import { expectContainers, expectServed, type Traffic } from './service-drill-checks.js';
import {
  hasMixedVersions,
  needsRepair,
  replicasIn,
  rolledOut,
  scaled,
  started,
  startedScaling,
  undone,
  withState,
  type Intent,
  type Replica,
} from './service-drill-intent.js';
import type { TargetStatus } from '../../../src/services/configuration/index.js';
import type { Registration } from '../../../src/services/registry/index.js';

/**
 * The actions, each with its weight.
 * - `unset` is a rollout that removes all of the user's variables and labels. `break` rolls out a program that exits.
 * - After `crash`, the program also exits at every start. After `blip`, a restart policy brings it back.
 * - After `stop-agent`, the agent runs again only when zkd suggests it, or at the next `restart-agent`.
 * - `watch` changes a key under `config sync --watch --restart`. `bad-value` then makes it crash the program.
 * - `reboot` stops everything, and starts the agent and the watcher before the ensemble.
 */
const WEIGHTS = {
  rollout: 4,
  unset: 1,
  break: 1,
  scale: 3,
  undo: 3,
  drain: 2,
  undrain: 3,
  crash: 2,
  blip: 1,
  sync: 4,
  watch: 2,
  'bad-value': 4,
  reboot: 2,
  'restart-agent': 1,
  'stop-agent': 1,
  backup: 1,
  resize: 1,
  restore: 2,
  recreate: 1,
  rotate: 1,
} as const;
/** What happens after zkd was killed, before the command is repeated. `undo` reverts a rollout instead. */
const AFTER_KILL = ['nothing', 'undo', 'restart-agent', 'restore', 'recreate'] as const;
/** The commands that wait for replicas. */
const WAITING = ['run', 'rollout', 'drain', 'undrain', 'sync'];
/** The actions during which the watcher keeps running. It is stopped before the others, and before a restore. */
const WATCHED: readonly Action[] = [
  'rollout',
  'unset',
  'break',
  'scale',
  'undo',
  'drain',
  'undrain',
  'backup',
  'restart-agent',
  'watch',
  'bad-value',
  'reboot',
];
const FILE = '/tmp/shop/shop.env';
const STEPS = 16;
const MAX_REPLICAS = 3;
const MAX_FIXES = 3;
/** The time limit for what must happen. It is generous, because a busy machine is no fault. */
const TIMEOUT_MS = 120_000;
export const KILLED = 137;

export type Action = keyof typeof WEIGHTS;
export const ACTIONS = Object.keys(WEIGHTS) as readonly Action[];

interface Step {
  readonly action: Action;
  /** Selects a replica, or a variant of the action. */
  readonly number: number;
  /** Kills zkd after this many changes on the engine. */
  readonly kill: { readonly after: number; readonly next: (typeof AFTER_KILL)[number] } | null;
}

const actions = fc.oneof(...ACTIONS.map((action) => ({ weight: WEIGHTS[action], arbitrary: fc.constant(action) })));
const kills = fc.record({ after: fc.integer({ min: 1, max: 12 }), next: fc.constantFrom(...AFTER_KILL) });
const steps = fc.record({ action: actions, number: fc.nat(59), kill: fc.option(kills, { freq: 2 }) });
const plans = fc.record({
  isSecure: fc.boolean(),
  restart: fc.constantFrom('no', 'unless-stopped'),
  steps: fc.array(steps, { minLength: STEPS, maxLength: STEPS }),
});

export interface RunningAgent {
  /** Rejects if the agent has already exited. */
  stop(signal: 'SIGTERM' | 'SIGKILL'): Promise<void>;
}

export interface ServiceEnvironment {
  readonly engine: Engine;
  /** The name of an ensemble that does not exist yet. */
  readonly cluster: string;
  readonly service: string;
  /** An empty folder for backups and users' files. */
  readonly folder: string;
  /** Additional arguments for the first `cluster up`, for `containers run`, and for `lb up`. */
  readonly args: Readonly<Record<'ensemble' | 'replicas' | 'balancer', readonly string[]>>;
  /** Runs zkd with `--json`. If zkd makes `killAfter` changes on the engine, it is killed, and exits with `KILLED`. */
  zkd(args: readonly string[], killAfter?: number): Promise<CommandResult>;
  /** Starts a command that keeps running: the agent, or the watcher. */
  startAgent(args: readonly string[]): Promise<RunningAgent>;
  startTraffic(): Traffic;
}

export interface ServiceRoundResult {
  readonly transcript: readonly string[];
  /** The actions that were possible, and `kill` for each time that zkd was killed. */
  readonly performed: readonly (Action | 'kill')[];
}

/** Runs one round, which creates its own ensemble, service and balancer. A failure lists all steps of the round. */
export const drillService = (environment: ServiceEnvironment, seed: number): Promise<ServiceRoundResult> =>
  playRound(new Round(environment), seed);

interface Backup {
  readonly file: string;
  /** The ids of the containers that were drained. */
  readonly drained: readonly string[];
}

type Change = (before: Intent) => Intent;

const NO_TRAFFIC: Traffic = { sample: async () => [], takeFailures: async () => [] };

class Round implements ServiceRoundResult {
  readonly transcript: string[] = [];
  readonly performed: (Action | 'kill')[] = [];
  #intent: Intent = { replicas: [], previous: undefined, color: '', access: { connect: '', ca: '' } };
  #ensemble!: Cluster;
  #isSecure = false;
  #agent: RunningAgent | undefined;
  #watcher: RunningAgent | undefined;
  /** When the watcher's current value was rejected, if it is a bad one. */
  #rejectedAt: string | undefined;
  #traffic = NO_TRAFFIC;
  readonly #backups: Backup[] = [];
  /** Whether requests may fail in the current step. */
  #isOutage = false;
  /** Whether a change is unfinished, as after a kill, so that no particular replicas are intended. */
  #isUnfinished = false;

  constructor(readonly environment: ServiceEnvironment) {}

  async play(seed: number): Promise<void> {
    const plan = await generatePlan(plans, seed);
    this.#isSecure = plan.isSecure;
    await this.#deploy(plan.restart);
    for (const [index, step] of plan.steps.entries()) {
      this.#isOutage = replicasIn(this.#intent, 'serving').length === 0;
      const work = this.#prepare(step, index + 1);
      if (!work) continue;
      this.transcript.push(`Step ${index + 1}: ${step.action}`);
      this.performed.push(step.action);
      if (!WATCHED.includes(step.action)) await this.#stopWatcher();
      await work();
      const failures = await this.#traffic.takeFailures();
      if (failures.length > 0) this.transcript.push(`  failed requests: ${failures.length}`);
      if (!this.#isOutage) expect(failures.slice(0, 5), 'requests that have failed unannounced').toEqual([]);
    }
    await this.#check();
    await this.#stopWatcher();
    await this.#stopAgent('SIGTERM');
  }

  async #deploy(restart: string): Promise<void> {
    const { service, folder, args } = this.environment;
    await this.#createEnsemble('auto');
    // This backup is older than the service and its balancer.
    await this.#backUp();
    await this.#startAgent();
    const userFiles = this.#isSecure ? ['--user-files', join(folder, 'shop')] : [];
    const settings = ['--port', '8000', '--env', 'VERSION=v0', '--label', 'team=shop', '--connect-env', 'ZK'];
    const replicas = ['--service', service, '--replicas', '2', '--restart', restart, '--wait'];
    await this.#succeed(['containers', 'run', ...replicas, ...settings, ...userFiles, ...args.replicas]);
    await this.#succeed(['lb', 'up', service, '--check-path', '/', ...args.balancer]);
    const { access } = this.#intent;
    const running = [1, 2].map((number): Replica => ({ number, version: 'v0', access, state: 'serving' }));
    // The programs may still be warming up.
    await this.#settle({ ...this.#intent, replicas: running }, this.environment.startTraffic());
    await this.#traffic.takeFailures();
  }

  /** Returns the work of a step, or undefined if the step makes no sense now. */
  #prepare(step: Step, position: number): (() => Promise<void>) | undefined {
    const { action, number } = step;
    const intent = this.#intent;
    const version = `v${position}`;
    const pick = (replicas: readonly Replica[]): Replica | undefined => replicas[number % replicas.length];
    const serving = replicasIn(intent, 'serving');
    switch (action) {
      case 'rollout':
        return this.#prepareRollout(step, (before) => rolledOut(before, version), ['--env', `VERSION=${version}`]);
      case 'unset': {
        const flags = ['--unset', 'env', '--unset', 'label', '--env', `VERSION=${version}`];
        return this.#prepareRollout(step, (before) => rolledOut(before, version), flags);
      }
      case 'scale': {
        const count = ((intent.replicas.length + (number % (MAX_REPLICAS - 1))) % MAX_REPLICAS) + 1;
        // The manual leaves open which of several versions a new replica gets.
        if (count > intent.replicas.length && hasMixedVersions(intent)) return undefined;
        return this.#prepareRollout(step, (before) => scaled(before, count), ['--replicas', String(count)]);
      }
      case 'undo':
        return intent.previous && this.#prepareRollout(step, undone, ['--undo']);
      case 'break':
        return () => this.#rollOutBroken();
      case 'drain': {
        const replica = serving.length > 1 ? pick(serving) : undefined;
        return replica && (() => this.#changeDrain('drain', replica));
      }
      case 'undrain': {
        const replica = pick(replicasIn(intent, 'drained'));
        return replica && (() => this.#changeDrain('undrain', replica));
      }
      case 'crash':
      case 'blip': {
        // Without an agent, the balancer is not expected to follow a container to its new address.
        const replica = action === 'crash' || this.#agent ? pick(serving) : undefined;
        return replica && (() => this.#crash(replica, action === 'blip'));
      }
      case 'sync':
        return serving.length > 0 ? () => this.#sync(step, `color${position}`) : undefined;
      case 'watch':
      case 'bad-value':
        // The restart of the last replica is an outage, and `config status` is never 0 with one in a crash loop.
        if (serving.length < 2 || replicasIn(intent, 'crashed').length > 0) return undefined;
        return async () => {
          await this.#changeWatchedKey(`color${position}`);
          if (action === 'bad-value') await this.#setBadValue();
          if (action === 'bad-value' && number % 2 === 0) await this.#reboot();
        };
      case 'reboot':
        return () => this.#reboot();
      case 'restart-agent':
        return () => this.#restartAgent(number);
      case 'stop-agent':
        return () => this.#stopAgent(number % 2 === 0 ? 'SIGTERM' : 'SIGKILL');
      case 'backup':
        return () => this.#backUp();
      case 'resize':
        return () => this.#changeEnsemble(['up', '--size', this.#ensemble.size === 1 ? '3' : '1'], step.kill?.after);
      case 'rotate':
        return this.#isSecure ? () => this.#changeEnsemble(['up', '--rotate-keys'], step.kill?.after) : undefined;
      case 'restore':
        return () => this.#restore(number);
      case 'recreate':
        return () => this.#recreate();
    }
  }

  #prepareRollout(step: Step, change: Change, flags: readonly string[]): (() => Promise<void>) | undefined {
    const expected = change(this.#intent);
    if (replicasIn(expected, 'serving').length === 0) return undefined;
    const command = ['containers', 'rollout', this.environment.service];
    // An undo would bring a drained replica back in service, or find it still drained.
    const removesDrained = replicasIn(expected, 'drained').length < replicasIn(this.#intent, 'drained').length;
    // A scaling that is killed during its repairs has not changed yet what an undo returns to.
    const mayRepair = step.action === 'scale' && (needsRepair(this.#intent) || this.performed.includes('blip'));
    const mayUndo = step.kill?.next === 'undo' && !removesDrained && !mayRepair;
    return async () => {
      const first = await this.#start([...command, ...flags], step);
      if (step.action === 'scale') this.#intent = startedScaling(this.#intent);
      else if (step.action !== 'undo') this.#intent = started(this.#intent);
      if (first.exitCode === KILLED && mayUndo) await this.#achieve([...command, '--undo'], undone);
      else await this.#achieve([...command, ...flags], change, first);
    };
  }

  async #rollOutBroken(): Promise<void> {
    const { service } = this.environment;
    const result = await this.#execute(['containers', 'rollout', service, '--env', 'VERSION=broken']);
    expect(result.exitCode, 'the exit code of a rollout whose program exits').toBe(10);
    this.#intent = started(this.#intent);
    await this.#check();
    await this.#follow(result);
  }

  #changeDrain(verb: 'drain' | 'undrain', replica: Replica): Promise<void> {
    const intent = withState(this.#intent, replica, verb === 'drain' ? 'drained' : 'serving');
    return this.#achieve(['containers', verb, `${this.environment.service}-${replica.number}`], () => intent);
  }

  async #crash(replica: Replica, isOnce: boolean): Promise<void> {
    const { engine, service } = this.environment;
    const name = `${service}-${replica.number}`;
    const before = await engine.findContainer(name);
    this.transcript.push(`  ${name} crashes`);
    this.#isOutage = true;
    const content = isOnce ? 'once' : 'always';
    await engine.writeFiles(name, [{ path: '/tmp/crash', content, mode: 0o644, uid: 99, gid: 99 }]);
    const hasExited = async (): Promise<boolean> =>
      (await engine.findContainer(name))?.finishedAt !== before?.finishedAt;
    expect(await waitUntil(hasExited, { timeoutMs: TIMEOUT_MS, intervalMs: 100 }), `${name} has exited`).toBe(true);
    const comesBack = isOnce && before?.restartPolicy !== 'no';
    await this.#settle(withState(this.#intent, replica, comesBack ? 'serving' : 'crashed'), this.#traffic);
  }

  async #sync(step: Step, color: string): Promise<void> {
    const notification = step.number % 2 === 0 ? ['--restart'] : ['--exec', 'kill -s HUP 1'];
    const target = ['--service', this.environment.service, '--path', FILE];
    const command = ['config', 'sync', 'shop', ...target, ...notification];
    const setColor = (): Promise<unknown> => this.#succeed(['config', 'set', 'shop/color', color]);
    await setColor();
    // A delivery makes fewer changes than a rollout.
    const kill = step.kill && { ...step.kill, after: Math.ceil(step.kill.after / 3) };
    const first = await this.#start(command, { ...step, kill });
    // A restore or a recreation after the kill takes the key away.
    if (first.exitCode === KILLED) await setColor();
    await this.#achieve(command, (before) => ({ ...before, color }), first);
  }

  async #changeWatchedKey(color: string): Promise<void> {
    if (!this.#agent) await this.#startAgent();
    await this.#endRejection();
    await this.#succeed(['config', 'set', 'shop/color', color]);
    if (!this.#watcher) await this.#startWatcher();
    await this.#awaitStatus('all replicas have the value', (targets) => targets.every(({ inStep }) => inStep));
    await this.#settle({ ...this.#intent, color }, this.#traffic);
  }

  async #setBadValue(): Promise<void> {
    await this.#succeed(['config', 'set', 'shop/color', 'broken']);
    const [target] = await this.#awaitStatus('the value is rejected', (targets) =>
      targets.every(({ rejected }) => rejected),
    );
    this.#rejectedAt = target?.rejected?.at;
    await this.#settle(this.#intent, this.#traffic);
  }

  /** Checks that the bad value was not tried again, which would have stored a new rejection. */
  async #endRejection(): Promise<void> {
    if (this.#rejectedAt === undefined) return;
    const targets = await this.#awaitStatus('the rejection is still shown', (all) =>
      all.some(({ rejected }) => rejected),
    );
    expect(targets.find(({ rejected }) => rejected)?.rejected?.at, 'the time of the rejection').toBe(this.#rejectedAt);
    this.#rejectedAt = undefined;
  }

  async #awaitStatus(expectation: string, isMet: (targets: TargetStatus[]) => boolean): Promise<TargetStatus[]> {
    let targets: TargetStatus[] = [];
    const poll = async (): Promise<boolean> => {
      const { document } = await this.environment.zkd(['config', 'status', '--cluster', this.environment.cluster]);
      targets = (document as { targets?: TargetStatus[] }).targets ?? [];
      return targets.length > 0 && isMet(targets);
    };
    const wasMet = await waitUntil(poll, { timeoutMs: TIMEOUT_MS, intervalMs: 2000 });
    expect(wasMet, `${expectation}: ${JSON.stringify(targets)}`).toBe(true);
    return targets;
  }

  async #startWatcher(): Promise<void> {
    this.transcript.push('  the watcher starts');
    const { cluster, service } = this.environment;
    const target = ['--cluster', cluster, '--service', service, '--path', FILE];
    this.#watcher = await this.environment.startAgent([
      'config',
      'sync',
      'shop',
      ...target,
      '--restart',
      '--watch',
      '--retry-start',
    ]);
  }

  async #stopWatcher(): Promise<void> {
    await this.#endRejection();
    if (this.#watcher) this.transcript.push('  the watcher stops');
    await this.#watcher?.stop('SIGTERM');
    this.#watcher = undefined;
  }

  async #reboot(): Promise<void> {
    const { engine, service } = this.environment;
    this.transcript.push('  the host reboots');
    this.#isOutage = true;
    await this.#watcher?.stop('SIGKILL');
    await this.#stopAgent('SIGKILL');
    const oldSessions = new Set((await this.#listRegistrations()).map(({ session }) => session));
    await this.#succeed(['cluster', 'stop']);
    const running = this.#intent.replicas.filter(({ state }) => state !== 'crashed');
    for (const { number } of running) await engine.stopContainer(`${service}-${number}`, { timeoutMs: 0 });
    await this.#startAgent(['--retry-start']);
    if (this.#watcher) await this.#startWatcher();
    // In this order, the replicas get other addresses than before.
    for (const { number } of running.toReversed()) await engine.startContainer(`${service}-${number}`);
    await this.#succeed(['cluster', 'start']);
    const isRegistryCurrent = async (): Promise<boolean> => {
      const containers = await this.#listRegistrations();
      return containers.filter(({ session }) => !oldSessions.has(session)).length >= running.length;
    };
    expect(
      await waitUntil(isRegistryCurrent, { timeoutMs: TIMEOUT_MS, intervalMs: 2000 }),
      'the new agent has registered the replicas',
    ).toBe(true);
    await this.#settle(this.#intent, this.#traffic);
  }

  async #listRegistrations(): Promise<Registration[]> {
    const { cluster, service } = this.environment;
    const { document } = await this.environment.zkd(['containers', 'ls', service, '--cluster', cluster]);
    return (document as { containers?: Registration[] }).containers ?? [];
  }

  async #startAgent(flags: readonly string[] = []): Promise<void> {
    this.transcript.push('  the agent starts');
    const { cluster } = this.environment;
    this.#agent = await this.environment.startAgent([
      'containers',
      'agent',
      '--explicit',
      '--cluster',
      cluster,
      ...flags,
    ]);
  }

  async #stopAgent(signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    if (this.#agent) this.transcript.push(`  the agent gets ${signal}`);
    await this.#agent?.stop(signal);
    this.#agent = undefined;
  }

  async #restartAgent(number: number): Promise<void> {
    await this.#stopAgent(number % 2 === 0 ? 'SIGTERM' : 'SIGKILL');
    await this.#startAgent();
    await this.#check();
  }

  async #createEnsemble(port: string): Promise<void> {
    const security = this.#isSecure ? ['--secure'] : [];
    await this.#changeEnsemble([
      'up',
      '--size',
      '1',
      '--client-port',
      port,
      ...security,
      ...this.environment.args.ensemble,
    ]);
  }

  /** Changes the ensemble, and writes the user's files again, as zkd advises. */
  async #changeEnsemble(args: readonly string[], killAfter?: number): Promise<void> {
    const { folder } = this.environment;
    const command = ['cluster', ...args, '--yes'];
    await this.#succeed(command, await this.#execute(command, killAfter));
    await this.#check();
    if (this.#isSecure) await this.#succeed(['cluster', 'user', 'add', 'shop', '--out', folder]);
    this.#ensemble = ((await this.#succeed(['cluster', 'status'])).document as StatusDocument).cluster;
    const ca = this.#isSecure ? await readFile(join(folder, 'shop', 'ca.pem'), 'utf8') : '';
    this.#intent = { ...this.#intent, access: { connect: this.#ensemble.internalConnect, ca } };
  }

  async #backUp(): Promise<void> {
    const file = join(this.environment.folder, `backup-${this.#backups.length + 1}.tar.gz`);
    await this.#succeed(['cluster', 'backup', file, '--no-verify']);
    this.#backups.push({ file, drained: await this.#findDrained() });
  }

  async #restore(number: number): Promise<void> {
    await this.#stopWatcher();
    const { file, drained } = this.#backups[number % this.#backups.length] as Backup;
    await this.#replaceData(drained, () => this.#changeEnsemble(['restore', file, '--replace']));
  }

  async #recreate(): Promise<void> {
    await this.#stopWatcher();
    await this.#succeed(['cluster', 'rm', '--force', '--volumes']);
    await this.#check();
    await this.#replaceData([], () => this.#createEnsemble(this.#ensemble.connect.replace(/^[^:]*:(\d+).*/, '$1')));
  }

  /** Drains are part of the ensemble's data. So the user repeats the drains and undrains that the new data predates. */
  async #replaceData(drainedInData: readonly string[], replace: () => Promise<void>): Promise<void> {
    const wasUnfinished = this.#isUnfinished;
    const drained = await this.#findDrained();
    const toDrain = drained.filter((id) => !drainedInData.includes(id));
    const toUndrain = drainedInData.filter((id) => !drained.includes(id));
    this.#isUnfinished ||= toDrain.length + toUndrain.length > 0;
    await replace();
    for (const id of [...toUndrain, ...toDrain]) {
      const container = await this.environment.engine.findContainer(id);
      if (!container) continue;
      const command = ['containers', toDrain.includes(id) ? 'drain' : 'undrain', container.name];
      // The undrain of a stopped container takes effect, but waits in vain for requests.
      await (container.state === 'running' ? this.#succeed(command) : this.#execute(command));
    }
    this.#isUnfinished = wasUnfinished;
    await this.#check();
  }

  async #findDrained(): Promise<string[]> {
    const { engine, service } = this.environment;
    const names = replicasIn(this.#intent, 'drained').map(({ number }) => `${service}-${number}`);
    const containers = await Promise.all(names.map((name) => engine.findContainer(name)));
    return containers.flatMap((container) => container?.id ?? []);
  }

  /** Runs a command on the service once. If the step kills zkd, this also lets the next event happen. */
  async #start(command: readonly string[], { kill, number }: Step): Promise<CommandResult> {
    const result = await this.#execute(command, kill?.after);
    if (result.exitCode !== KILLED) return result;
    this.#isUnfinished = true;
    if (kill?.next === 'restart-agent') await this.#restartAgent(number);
    if (kill?.next === 'restore') await this.#restore(number);
    if (kill?.next === 'recreate') await this.#recreate();
    return result;
  }

  /** Makes a command on the service succeed, and checks the intent that holds from then on. */
  async #achieve(command: readonly string[], change: Change, first?: CommandResult): Promise<void> {
    const intent = change(this.#intent);
    await this.#succeed(command, first);
    this.#intent = intent;
    this.#isUnfinished = false;
    await this.#check();
  }

  /** Runs a command, unless it has a `first` result. After a failure, it follows the suggestions and runs it again. */
  async #succeed(command: readonly string[], first?: CommandResult): Promise<CommandResult> {
    let result = first ?? (await this.#execute(command));
    for (let tries = 0; result.exitCode !== 0; tries += 1) {
      expect(tries, 'suggestions that did not help').toBeLessThan(MAX_FIXES);
      if (result.exitCode !== KILLED) expect(await this.#follow(result), 'zkd suggests a fix').toBe(true);
      result = await this.#execute(command);
    }
    return result;
  }

  /** Runs the suggested commands, and returns whether one of them was a change. */
  async #follow(result: CommandResult): Promise<boolean> {
    let hasChanged = false;
    for (const suggestion of suggestionsOf(result)) {
      this.transcript.push(`  suggested: ${suggestion}`);
      if (
        /^(docker logs |New containers get the delivered file |Fix the cause, and run the command again)/.test(
          suggestion,
        )
      )
        continue;
      expect(suggestion, 'a suggestion that can be run').toMatch(/^zkd /);
      const [, ...command] = suggestion.split(' ');
      const isReading = /^zkd \w+ (ls|status|logs)\b/.test(suggestion);
      hasChanged ||= !isReading;
      if (isReading) await this.#execute(command);
      else if (/^zkd (containers agent|cluster start)\b/.test(suggestion)) await this.#followAgentAdvice();
      else if (command.includes('--undo')) await this.#achieve(command, undone);
      else await this.#succeed(command);
    }
    return hasChanged;
  }

  /** Starts the drill's own agent, because it could not stop or kill an automatic one. */
  async #followAgentAdvice(): Promise<void> {
    expect(this.#agent, 'zkd suggests an agent, but one is running').toBeUndefined();
    await this.#startAgent();
  }

  async #execute(command: readonly string[], killAfter?: number): Promise<CommandResult> {
    const { cluster, folder } = this.environment;
    const target = command[1] === 'restore' ? [cluster] : ['--cluster', cluster];
    // Without an agent, a wait for a registration can only time out, so it gets less time.
    const limit = this.#agent || command[1] === 'drain' ? `${TIMEOUT_MS}ms` : '5s';
    const timeout = [command[1] === 'sync' ? '--health-timeout' : '--timeout', limit];
    const flags = [
      ...(command.includes('--cluster') ? [] : target),
      ...(WAITING.includes(command[1] ?? '') ? timeout : []),
    ];
    const result = await this.environment.zkd(withFlags(command, flags), killAfter);
    if (result.exitCode === KILLED) this.performed.push('kill');
    const text = command
      .join(' ')
      .replace(/ -- .*/s, '')
      .replaceAll(`${folder}/`, '');
    const suffix = result.exitCode === KILLED ? ` (killed after change ${killAfter})` : '';
    recordOutcome(this.transcript, `  ${text}${suffix}`, result);
    const warnings = warningsOf(result);
    this.transcript.push(...warnings.map((line) => `    ${line}`));
    this.#isOutage ||= warnings.some(
      (line) => line.includes(this.environment.service) && line.includes('is unavailable'),
    );
    return result;
  }

  async #check(): Promise<void> {
    if (this.#isUnfinished) return;
    await expectServed(this.environment, this.#traffic, this.#intent);
    await expectContainers(this.environment, this.#intent);
  }

  /** Waits until the balancer has caught up with something that no command of zkd waits for. */
  async #settle(intent: Intent, traffic: Traffic): Promise<void> {
    this.#intent = intent;
    this.#traffic = traffic;
    const holds = (): Promise<true | undefined> =>
      this.#check().then(
        () => true,
        () => undefined,
      );
    if (!(await retryUntil(holds, { timeoutMs: TIMEOUT_MS, intervalMs: 200 }))) await this.#check();
  }
}

/** Adds flags to a command, before the command of its containers. */
export const withFlags = (command: readonly string[], flags: readonly string[]): string[] =>
  command.toSpliced(command.includes('--') ? command.indexOf('--') : command.length, 0, ...flags);

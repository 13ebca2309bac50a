/**
 * An in-memory container engine with its ZooKeeper servers, and the cluster actions bound to it with default
 * arguments.
 */
import {
  removeContainers,
  startMembers,
  stopMembers,
  takeDown,
  waitForEnsemble,
  type ActionResult,
  type RemovalResult,
  type WaitResult,
} from '../../../src/cluster/index.js';
import {
  restartMembers,
  type RestartRequest,
  type RestartResult,
} from '../../../src/cluster/actions/lifecycle/restart.js';
import type { StartRequest } from '../../../src/cluster/actions/lifecycle/start.js';
import type { StopRequest } from '../../../src/cluster/actions/lifecycle/stop.js';
import type { WaitRequest } from '../../../src/cluster/actions/lifecycle/wait.js';
import { bringUp, type UpResult } from '../../../src/cluster/actions/up/up.js';
import type { UpContext } from '../../../src/cluster/gather/up-context.js';
import type { UpRequest } from '../../../src/cluster/plan/up-request.js';
import type { StepObserver } from '../../../src/runtime/step-observer.js';
import type { Engine } from '../../../src/engine/index.js';
import { FakeEngine } from '../../fakes/fake-engine.js';
import { FakeMembers } from '../../fakes/fake-members.js';

export interface World {
  readonly engine: FakeEngine;
  readonly zooKeeper: FakeMembers;
  /** The events that the observer has received, one line each. */
  readonly progressLines: string[];
  readonly observer: StepObserver;
  up(request?: Partial<UpRequest>, signal?: AbortSignal, confirm?: UpContext['confirm']): Promise<UpResult>;
  down(request?: {
    readonly name?: string;
    readonly volumes?: boolean;
    readonly force?: boolean;
  }): Promise<RemovalResult>;
  rm(request?: {
    readonly members?: readonly number[];
    readonly force?: boolean;
    readonly volumes?: boolean;
  }): Promise<RemovalResult>;
  start(request?: Partial<StartRequest>, signal?: AbortSignal): Promise<ActionResult>;
  stop(request?: Partial<StopRequest>, signal?: AbortSignal): Promise<ActionResult>;
  restart(request?: Partial<RestartRequest>, signal?: AbortSignal): Promise<RestartResult>;
  wait(request?: Partial<WaitRequest>, signal?: AbortSignal): Promise<WaitResult>;
  /** Makes zkd run in a container `ci` on this network, which is created if it does not exist. */
  runInContainer(network: string): Promise<void>;
  /** Returns the sorted kinds and names of all resources on the engine, including external networks and volumes. */
  inventory(): Promise<string[]>;
}

export const TEST_IMAGE = 'zookeeper:3.9';

/** Creates an engine that has only the default image. `wrapEngine` intercepts the calls from zkd to the engine. */
export function createWorld(wrapEngine: (engine: Engine) => Engine = (engine) => engine): World {
  const engine = new FakeEngine();
  const wrappedEngine = wrapEngine(engine);
  engine.addImage(TEST_IMAGE, {
    labels: { 'zkd.zookeeper.version': '3.9.3' },
    env: { ZOO_CONF_DIR: '/conf' },
    files: { '/conf/logback.xml': '' },
    volumes: ['/data', '/datalog', '/logs'],
  });
  const zooKeeper = new FakeMembers(engine);
  const progressLines: string[] = [];
  const observer: StepObserver = {
    start: (step) => progressLines.push(`start: ${step}`),
    end: (step, outcome) => progressLines.push(`${outcome}: ${step}`),
    update() {},
    warn: (text) => progressLines.push(`warning: ${String(text)}`),
  };
  const neverAborted = new AbortController().signal;
  const context = { engine: wrappedEngine, probe: zooKeeper.probe, observer };
  return {
    engine,
    zooKeeper,
    progressLines,
    observer,
    up: (request = {}, signal = neverAborted, confirm) =>
      bringUp(
        {
          name: 'zk',
          mode: 'up',
          explicitSettings: {},
          pull: 'missing',
          wait: true,
          timeoutMs: 300,
          keepOnFailure: false,
          acceptDataLoss: false,
          dryRun: false,
          yes: false,
          ...request,
        },
        { ...context, signal, confirm },
      ),
    down: (request = {}) =>
      takeDown({ name: 'zk', volumes: false, force: false, ...request }, { ...context, signal: neverAborted }),
    rm: (request = {}) =>
      removeContainers(
        { name: 'zk', members: [], force: false, volumes: false, ...request },
        { ...context, signal: neverAborted },
      ),
    start: (request = {}, signal = neverAborted) =>
      startMembers({ name: 'zk', members: [], wait: true, timeoutMs: 300, ...request }, { ...context, signal }),
    stop: (request = {}, signal = neverAborted) =>
      stopMembers({ name: 'zk', members: [], force: false, ...request }, { ...context, signal }),
    restart: (request = {}, signal = neverAborted) =>
      restartMembers({ name: 'zk', members: [], force: false, timeoutMs: 300, ...request }, { ...context, signal }),
    wait: (request = {}, signal = neverAborted) =>
      waitForEnsemble({ name: 'zk', for: 'ready', timeoutMs: 300, ...request }, { ...context, signal }),
    async runInContainer(network) {
      const exists = network === 'bridge' || (await engine.listNetworks({ name: network })).length > 0;
      if (!exists) await engine.createNetwork({ name: network });
      await engine.startContainer(await engine.createContainer({ name: 'ci', image: TEST_IMAGE, network }));
      engine.ownContainer = 'ci';
    },
    async inventory() {
      const [containers, networks, volumes] = await Promise.all([
        engine.listContainers({}),
        engine.listNetworks({}),
        engine.listVolumes({}),
      ]);
      return [
        ...containers.map(({ name, state }) => `container ${name} ${state}`),
        ...networks.map(({ name }) => `network ${name}`),
        ...volumes.map(({ name }) => `volume ${name}`),
      ].sort();
    },
  };
}

/** An engine with ZooKeeper, HAProxy and the program of the service drill, all in memory. Commands can be killed. */
import { expect, onTestFinished } from 'vitest';
import { ZkdError } from '../../../src/errors.js';
import type { ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { FakeHaproxy } from '../../fakes/fake-haproxy.js';
import { FakeReplicas } from '../../fakes/fake-replicas.js';
import { FakeZooKeeper } from '../../fakes/fake-session.js';
import { interceptEngine } from '../../fakes/intercepted-engine.js';
import { runCommand, type RunResult, type RunWorld } from '../run-command.js';
import { KILLED, type ServiceEnvironment } from '../scenarios/service-drill.js';
import { createWorld } from './ensemble-world.js';

const TICK_MS = 100;
const CHANGE = /^(writeFiles|writeArchive|(create|start|stop|restart|rename|remove)Container|removeVolume)$/;

interface FakeProcess {
  readonly result: Promise<RunResult>;
  /** Resolves when the command has its ports, which the next command replaces. */
  readonly started: Promise<unknown>;
  readonly isKilled: boolean;
  /** Cuts the command off from the engine and ZooKeeper, so that it cannot clean up. */
  kill(): void;
}

function startProcess(
  world: Required<Omit<RunWorld, 'watchdog' | 'findZnodes'>>,
  args: readonly string[],
  killAfter = Infinity,
): FakeProcess {
  const nameLength = args[1] === 'user' ? 3 : 2;
  const sessions: ZooKeeperSession[] = [];
  const killed = new ZkdError('terminated', 'zkd was killed');
  let isKilled = false;
  let changes = 0;
  const kill = (): void => {
    isKilled = true;
    for (const session of sessions) world.znodes.expire(session);
  };
  const engine = interceptEngine(world.engine, ({ method }) => {
    if (changes >= killAfter) kill();
    if (isKilled) throw killed;
    if (CHANGE.test(method)) changes += 1;
  });
  let onOutput = (): void => undefined;
  const started = new Promise<void>((resolve) => (onOutput = resolve));
  const result = runCommand(
    args.slice(0, nameLength).join(':'),
    ['--json', ...args.slice(nameLength)],
    { ...world, engine },
    {
      onOutput,
      onSession(session) {
        sessions.push(session);
        // A watcher prints nothing if all files are up to date.
        if (args.includes('--watch')) onOutput();
      },
      openError: () => (isKilled ? killed : undefined),
    },
  );
  return {
    result,
    started,
    kill,
    get isKilled() {
      return isKilled;
    },
  };
}

/** Returns the persistent znodes, with each parent before its children. */
function readTree(znodes: FakeZooKeeper): [path: string, data: string][] {
  const paths = znodes.tree.paths.filter((path) => !/^\/(zookeeper|$)/.test(path));
  return paths.filter((path) => !znodes.tree.stat(path)?.ephemeralOwner).map((path) => [path, znodes.text(path) ?? '']);
}

/** Ends all sessions, and replaces all znodes. */
function replaceTree(znodes: FakeZooKeeper, tree: ReturnType<typeof readTree>): void {
  for (const client of znodes.clients) znodes.expire(client);
  for (const [path] of readTree(znodes).reverse()) znodes.remove(path);
  for (const [path, data] of tree) znodes.put(path, { data });
}

/** Needs `useFakeHostPorts` and `useQuickTime`. The image `shop:1` has the program of the drill. */
export function createServiceWorld(folder: string): ServiceEnvironment {
  const world = { ...createWorld(), znodes: new FakeZooKeeper() };
  const { engine, znodes } = world;
  engine.addImage('shop:1', { user: 'shop', files: { '/tmp/.keep': '' } });
  engine.addImage('haproxy:2.6');
  engine.restartDelayMs = 100;
  // A crash loop has to outlive the command that closes its engine.
  engine.close = async () => undefined;
  const replicas = new FakeReplicas(engine, new FakeHaproxy(engine), 'shop:1');
  const ticker = setInterval(() => replicas.tick(), TICK_MS);
  onTestFinished(() => clearInterval(ticker));
  const backups = new Map<string, ReturnType<typeof readTree>>();
  return {
    engine,
    cluster: 'zk',
    service: 'shop',
    folder,
    args: { ensemble: [], replicas: ['shop:1'], balancer: [] },
    async zkd(args, killAfter) {
      // The files of fake members do not contain the znodes, so only the effect of these commands is simulated.
      const [, verb, file = ''] = args;
      if (verb === 'backup') backups.set(file, readTree(znodes));
      if (verb === 'restore' || verb === 'rm') replaceTree(znodes, backups.get(file) ?? []);
      if (verb === 'backup' || verb === 'restore') return { exitCode: 0, document: {}, stderr: '' };
      const command = startProcess(world, args, killAfter);
      const { exitCode, stdout, stderr } = await command.result;
      if (command.isKilled) return { exitCode: KILLED, document: {}, stderr };
      return { exitCode, document: JSON.parse(stdout) as unknown, stderr };
    },
    async startAgent(args) {
      const otherListeners = process.listeners('SIGTERM');
      const agent = startProcess(world, args);
      await Promise.race([agent.started, agent.result]);
      // The signal must not reach a command that starts later.
      const listeners = process.listeners('SIGTERM').filter((listener) => !otherListeners.includes(listener));
      let isRunning = true;
      const end = (): Promise<RunResult> => {
        // A second signal would end the process.
        if (isRunning) for (const listener of listeners) listener('SIGTERM');
        isRunning = false;
        return agent.result;
      };
      onTestFinished(async () => {
        await end();
      });
      return {
        async stop(signal) {
          if (signal === 'SIGKILL') agent.kill();
          const { exitCode, stdout } = await end();
          expect(exitCode, `the agent has exited by itself: ${stdout}`).toBe(143);
        },
      };
    },
    startTraffic() {
      replicas.balancer = engine.container('zkd-lb-shop');
      return replicas;
    },
  };
}

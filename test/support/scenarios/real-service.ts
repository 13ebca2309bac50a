/** A real engine, ZooKeeper and HAProxy for the scenarios that also run on the fakes of `service-world.ts`. */
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { expect } from 'vitest';
import { removeContainers } from '../app-containers.js';
import { startLoad, type Load } from '../clients/keep-alive-load.js';
import { freePort } from '../free-port.js';
import { openCountingEngine } from '../machines/counting-engine.js';
import { IMAGE, WITHOUT_SYNC, type useEnsembles } from '../scenario.js';
import { resultOf, startZkd } from '../zkd.js';
import { HAPROXY } from './balanced-services.js';
import type { CommandResult } from './drill-recovery.js';
import type { Traffic } from './service-drill-checks.js';
import { KILLED, withFlags, type RunningAgent, type ServiceEnvironment } from './service-drill.js';

const PROGRAM = new URL('./service-drill-program.pl', import.meta.url);
const CHANGE = /^(PUT|DELETE) |^POST \/containers\/(create|.*\/(start|stop|restart|rename))$/;
/** The scenarios start and stop their own agent, and check what happens without one. */
const STARTS_AGENT = /^(containers (run|start|restart|rollout)|config sync|lb up|cluster (up|start))\b/;
/** With this many requests, the chance to miss one of three servers is below one in a billion. */
const SAMPLE_SIZE = 60;

type Ensembles = ReturnType<typeof useEnsembles>;

async function runZkd(args: readonly string[], cwd: string, killAfter: number | undefined): Promise<CommandResult> {
  const proxy = killAfter === undefined ? undefined : await openCountingEngine();
  const flags = ['--json', ...(STARTS_AGENT.test(args.join(' ')) ? ['--no-agent'] : [])];
  const child = startZkd(withFlags(args, flags), { cwd, env: proxy ? { DOCKER_HOST: proxy.url } : {} });
  let changes = 0;
  if (proxy)
    proxy.onResponse = async ({ what, status }) => {
      if (status >= 300 || !CHANGE.test(what)) return;
      changes += 1;
      if (changes !== killAfter) return;
      child.kill('SIGKILL');
      await child;
    };
  const { exitCode, stdout, stderr } = resultOf(await child);
  await proxy?.close();
  return { exitCode, stderr, document: exitCode === KILLED ? {} : JSON.parse(stdout) };
}

/** Starts an agent or a watcher, and waits for its first line, after which it handles signals. */
async function startAgent(ensembles: Ensembles, args: readonly string[], log: string[]): Promise<RunningAgent> {
  const child = startZkd(args);
  ensembles.defer(async () => child.kill('SIGKILL'));
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk: Buffer) => log.push(chunk.toString()));
  await Promise.race([child, once(child.stdout, 'data'), once(child.stderr, 'data')]);
  return {
    async stop(signal) {
      child.kill(signal);
      const { exitCode, stderr } = resultOf(await child);
      expect(exitCode, `the agent has exited by itself: ${stderr}`).toBe(signal === 'SIGKILL' ? KILLED : 143);
    },
  };
}

function trafficOf(load: Load, port: number): Traffic {
  let taken = 0;
  const get = async (): Promise<string[]> => {
    const response = await fetch(`http://127.0.0.1:${port}/`, { headers: { connection: 'close' } });
    const body = await response.text();
    return response.ok ? [body] : [];
  };
  return {
    sample: async () => [...new Set((await Promise.all(Array.from({ length: SAMPLE_SIZE }, get))).flat())],
    async takeFailures() {
      await load.round();
      const failures = load.failures.slice(taken);
      taken = load.failures.length;
      return failures;
    },
  };
}

/** Plays a scenario, removes its containers, and returns its result with the counts of the steady requests. */
export async function playOnRealServers<T>(
  ensembles: Ensembles,
  folder: string,
  play: (environment: ServiceEnvironment) => Promise<T>,
) {
  const cluster = ensembles.name();
  const [port, program] = await Promise.all([freePort(), readFile(PROGRAM, 'utf8')]);
  const agentLog: string[] = [];
  let load: Load | undefined;
  ensembles.defer(() => removeContainers(`${cluster}-`));
  const result = await play({
    engine: ensembles.engine,
    cluster,
    service: `${cluster}-shop`,
    folder,
    args: {
      ensemble: ['--image', IMAGE, ...WITHOUT_SYNC],
      replicas: ['zkd/haproxy:2.6', '--', 'perl', '-e', program],
      balancer: ['--name', `${cluster}-lb`, '--image', HAPROXY, '--publish', String(port)],
    },
    zkd: (args, killAfter) => runZkd(args, folder, killAfter),
    startAgent: (args) => startAgent(ensembles, args, agentLog),
    startTraffic() {
      load = startLoad(port);
      return trafficOf(load, port);
    },
  }).catch((error: unknown) => {
    process.stderr.write(`The log of the agents:\n${agentLog.join('')}`);
    throw error;
  });
  const { answered = 0, failures = [] } = (await load?.stop()) ?? {};
  await removeContainers(`${cluster}-`);
  await ensembles.removeAll();
  return { result, answered, failed: failures.length };
}

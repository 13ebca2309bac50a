/** The drill of a service on real servers. ZKD_DRILL_MINUTES sets its length, ZKD_SEED its first round. */
import { once } from 'node:events';
import { mkdtemp, readFile } from 'node:fs/promises';
import { expect, it } from 'vitest';
import { removeContainers } from '../support/app-containers.js';
import { startLoad, type Load } from '../support/clients/keep-alive-load.js';
import { freePort } from '../support/free-port.js';
import { openCountingEngine } from '../support/machines/counting-engine.js';
import { IMAGE, useEnsembles, WITHOUT_SYNC } from '../support/scenario.js';
import { HAPROXY } from '../support/scenarios/balanced-services.js';
import type { CommandResult } from '../support/scenarios/drill-recovery.js';
import { seedsOfSoakRun } from '../support/scenarios/drill-rounds.js';
import { drillService, KILLED, withFlags, type RunningAgent } from '../support/scenarios/service-drill.js';
import type { Traffic } from '../support/scenarios/service-drill-checks.js';
import { useFolder } from '../support/worlds/backup-world.js';
import { resultOf, startZkd } from '../support/zkd.js';

const PROGRAM = new URL('../support/scenarios/service-drill-program.pl', import.meta.url);
const CHANGE = /^(PUT|DELETE) |^POST \/containers\/(create|.*\/(start|stop|restart|rename))$/;
/** With this many requests, the chance to miss one of three servers is below one in a billion. */
const SAMPLE_SIZE = 60;

const ensembles = useEnsembles();
const fileOf = useFolder();

async function runZkd(args: readonly string[], cwd: string, killAfter: number | undefined): Promise<CommandResult> {
  const proxy = killAfter === undefined ? undefined : await openCountingEngine();
  const child = startZkd(withFlags(args, ['--json']), { cwd, env: proxy ? { DOCKER_HOST: proxy.url } : {} });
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
async function startAgent(args: readonly string[], log: string[]): Promise<RunningAgent> {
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

async function playOnRealServers(seed: number): Promise<{ steps: number; answered: number; failed: number }> {
  const cluster = ensembles.name();
  const [folder, port, program] = await Promise.all([mkdtemp(fileOf('round-')), freePort(), readFile(PROGRAM, 'utf8')]);
  const agentLog: string[] = [];
  let load: Load | undefined;
  ensembles.defer(() => removeContainers(`${cluster}-`));
  const { transcript, performed } = await drillService(
    {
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
      startAgent: (args) => startAgent(args, agentLog),
      startTraffic() {
        load = startLoad(port);
        return trafficOf(load, port);
      },
    },
    seed,
  ).catch((error: unknown) => {
    process.stderr.write(`The log of the agents:\n${agentLog.join('')}`);
    throw error;
  });
  const { answered = 0, failures = [] } = (await load?.stop()) ?? {};
  process.stderr.write(`${[`Round ${seed}, with ${answered} responses`, ...transcript].join('\n')}\n`);
  await removeContainers(`${cluster}-`);
  await ensembles.removeAll();
  return { steps: performed.filter((action) => action !== 'kill').length, answered, failed: failures.length };
}

it('no mix of commands and faults makes a balancer serve other replicas than intended, or fail a request', async () => {
  const total = { steps: 0, answered: 0, failed: 0 };
  for (const seed of seedsOfSoakRun()) {
    const { steps, answered, failed } = await playOnRealServers(seed);
    total.steps += steps;
    total.answered += answered;
    total.failed += failed;
  }
  process.stderr.write(`${total.steps} steps, ${total.answered} responses, ${total.failed} excused failures\n`);
});

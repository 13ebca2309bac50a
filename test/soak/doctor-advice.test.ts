/**
 * Causes incidents on real servers that zkd does not manage, and executes the steps of the doctor's conclusion.
 *
 * All members must then serve and have every acknowledged write, also after their containers are recreated. A manual
 * step needs a stand-in in support/scenarios/advice/operator.ts, or else the test fails.
 */
// @module-tag root
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it, onTestFailed, onTestFinished } from 'vitest';
import type { Conclusion } from '../../src/operations/doctor/index.js';
import { queryServer, quorumOf } from '../../src/zookeeper/index.js';
import { run, useEnsembles } from '../support/scenario.js';
import { ENGINE_INCIDENTS } from '../support/scenarios/advice/engine-incidents.js';
import { FAILED_STARTS } from '../support/scenarios/advice/failed-starts.js';
import { INCIDENTS, type Incident } from '../support/scenarios/advice/incidents.js';
import { followConclusion } from '../support/scenarios/advice/operator.js';
import { Project, type Service } from '../support/scenarios/advice/project.js';
import { UNSAFE_STARTS } from '../support/scenarios/advice/unsafe-starts.js';
import { Client, readTree } from '../support/scenarios/ledger/client.js';
import type { Diagnosis } from '../support/scenarios/ledger/operator.js';
import { socketOf, waitForLeader } from '../support/scenarios/ledger/servers.js';

const MAX_ROUNDS = 3;
const RECOVERY_TIMEOUT_MS = 45_000;
/** An election interrupts the writes, but not for this long. */
const MAX_WRITE_PAUSE_MS = 20_000;

const CASES = [...INCIDENTS, ...ENGINE_INCIDENTS, ...FAILED_STARTS, ...UNSAFE_STARTS].map(
  (incident) => [incident.title, incident] as const,
);

const ensembles = useEnsembles();

const findTarget = async (incident: Incident, { services, connect }: Project): Promise<string[]> =>
  (await incident.target?.(services[0])) ?? ['--connect', connect];

async function diagnose(incident: Incident, project: Project): Promise<Conclusion<string>> {
  const target = await findTarget(incident, project);
  const { document } = await run(['doctor', ...target]);
  const { conclusion } = document as Diagnosis;
  onTestFailed(() => void process.stderr.write(`${incident.title}: ${JSON.stringify(conclusion, undefined, 2)}\n`));
  return conclusion;
}

/** The names of files that are set aside have the time of the diagnosis. */
const listTimelessSteps = ({ nextSteps }: Conclusion<string>): string[] =>
  nextSteps.map((step) => step.replaceAll(/\d{8}T\d{6}Z/g, 'TIME'));

/** Returns the conclusion after the doctor, `status` and `wait` have run. Their sessions must not change the advice. */
async function diagnoseAfterProbes(incident: Incident, project: Project): Promise<Conclusion<string>> {
  const first = await diagnose(incident, project);
  const target = await findTarget(incident, project);
  const status = await run(['cluster', 'status', ...target]);
  const wait = await run(['cluster', 'wait', ...target, '--timeout', '2s']);
  expect([status.exitCode, wait.exitCode], 'the exit codes of the probes').not.toContain(2);
  const second = await diagnose(incident, project);
  expect(listTimelessSteps(second), "the advice after zkd's own probes").toEqual(listTimelessSteps(first));
  return second;
}

/** Returns whether a server's process responds, even if that is only to say that it is in an election. */
const responds = (service: Service): Promise<boolean> =>
  queryServer(socketOf(service), 'ruok', { timeoutMs: 10_000 }).then(
    (response) => response.includes('imok'),
    () => false,
  );

/** A member that loses its leader closes all of its connections once, including that of the probe. */
const isRunning = async (service: Service): Promise<boolean> => (await responds(service)) || responds(service);

/** Checks that a quorum is running and that writes succeed for the whole duration of `work`. */
async function expectAvailability({ services }: Project, client: Client, work: () => Promise<void>): Promise<void> {
  const finished = new AbortController();
  const watch = async (): Promise<void> => {
    let writeCount = client.ledger.length;
    let lastWriteMs = performance.now();
    while (!finished.signal.aborted) {
      const running = (await Promise.all(services.map(isRunning))).filter(Boolean);
      expect.soft(running.length, 'running members').toBeGreaterThanOrEqual(quorumOf(services.length));
      if (client.ledger.length > writeCount) lastWriteMs = performance.now();
      writeCount = client.ledger.length;
      expect.soft(performance.now() - lastWriteMs, 'time without a write').toBeLessThan(MAX_WRITE_PAUSE_MS);
      await sleep(500);
    }
  };
  client.start(services);
  await client.waitForWrites(1);
  await Promise.all([watch(), work().finally(() => finished.abort())]);
  await client.stop();
}

/** Follows the advice until all members serve. */
async function recover(incident: Incident, project: Project, first: Conclusion<string>): Promise<void> {
  const isServing = (): Promise<boolean> =>
    waitForLeader(project.services, RECOVERY_TIMEOUT_MS).then(Boolean, () => false);
  await followConclusion(project, first);
  for (let round = 2; round <= MAX_ROUNDS && !(await isServing()); round += 1)
    await followConclusion(project, await diagnose(incident, project));
}

async function expectCompleteLedger({ services }: Project, { ledger }: Client): Promise<void> {
  await waitForLeader(services, RECOVERY_TIMEOUT_MS);
  for (const service of services) {
    const tree = await readTree(service);
    const missing = ledger.map(({ name }) => name).filter((name) => !tree.has(name));
    expect(missing, `writes that are missing on member ${service.id}`).toEqual([]);
  }
}

async function writeLedger({ services }: Project, client: Client): Promise<void> {
  client.start(services);
  await client.waitForWrites(10);
  await client.stop();
}

describe("the doctor's advice", () => {
  it.each(CASES)('repairs %s', async (_, incident) => {
    const project = await Project.define(ensembles.name(), incident.size);
    const client = new Client();
    onTestFinished(async () => {
      await client.stop();
      await project.remove();
    });
    for (const service of project.services) await incident.define?.(service);
    await project.up();
    await waitForLeader(project.services);
    await writeLedger(project, client);

    await incident.strike(project.services[0], project, () => writeLedger(project, client));
    const conclusion = await diagnoseAfterProbes(incident, project);
    const named = incident.repair ? [...conclusion.causes, ...conclusion.evidence] : conclusion.causes;
    expect(named).toContainEqual(expect.stringMatching(incident.cause));
    if (incident.summary) expect(conclusion.summary).toMatch(incident.summary);
    if (incident.repair) await incident.repair(project.services[0], project);
    else if (incident.staysAvailable)
      await expectAvailability(project, client, () => followConclusion(project, conclusion));
    else await recover(incident, project, conclusion);

    await expectCompleteLedger(project, client);
    await writeLedger(project, client);
    const { state, causes } = await diagnose(incident, project);
    expect(['healthy', 'serving'], causes.join('\n')).toContain(state);
    expect(causes, 'causes after the repair').not.toContainEqual(expect.stringMatching(incident.cause));

    await project.recreate();
    await expectCompleteLedger(project, client);
    await incident.repeat?.(project.services[0]);
  });
});

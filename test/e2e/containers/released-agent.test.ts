/** Tests the state file of an agent that a release has detached. The samples are in test/released. */
import { resolve } from 'node:path';
import { execa } from 'execa';
import { expect, it, onTestFinished } from 'vitest';
import { readInternalAccess } from '../../../src/cluster/index.js';
import { processTable } from '../../../src/runtime/process/process-table.js';
import { releasesWith } from '../../released/releases.js';
import { ownerReplacements, readSample, recreateFolder } from '../../released/samples.js';
import { succeed, useEnsembles } from '../../support/scenario.js';
import { zkd } from '../../support/zkd.js';

interface AgentSample {
  readonly target: readonly string[];
  readonly flags: readonly string[];
  readonly name: string;
  readonly state: object;
}

const ensembles = useEnsembles();

const SAMPLES = ['detached-agent.json', 'filtered-agent.json'].flatMap((file) =>
  releasesWith(file).map((release) => `${release}/${file}`),
);

it.each(SAMPLES)('the detached agent of %s is kept by --detach, and ended by --stop', async (file) => {
  const { cluster } = await ensembles.share();
  const { engine } = ensembles;
  // Commands know an agent only by its state file, so any process can stand in for it.
  const standIn = execa('sleep', ['600'], { reject: false });
  onTestFinished(() => void standIn.kill());
  const { pid, startedAt } = processTable().find(standIn.pid ?? 0) ?? {};
  const sample = readSample(file, {
    ...(await ownerReplacements(engine)),
    '00000000-0000-4000-8000-000000000001': (await engine.identify()).id,
    oldone: cluster.name,
  });
  const { target, name, state } = JSON.parse(sample) as AgentSample;
  // The state has digests of the flags, so a name in a filter must not be replaced.
  const { flags } = JSON.parse(readSample(file)) as AgentSample;
  const ensembleId = (await readInternalAccess(engine, cluster.name)).id;
  const files = { [`zkd/agents/${name}`]: JSON.stringify({ ...state, pid, startedAt, ensembleId }) };
  const env = { XDG_STATE_HOME: resolve('state', file) };
  await recreateFolder(env.XDG_STATE_HOME, JSON.stringify(files));

  const agent = ['containers', 'agent', ...target];
  expect(await succeed([...agent, '--detach', ...flags], { env })).toMatchObject({ changed: false, pid });
  expect(await zkd([...agent, '--detach', '--explicit'], { env })).toMatchObject({ exitCode: 4 });
  expect(await succeed([...agent, '--stop'], { env })).toMatchObject({ stopped: [{ pid }] });
  expect((await standIn).signal).toBe('SIGTERM');
});

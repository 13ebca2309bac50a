/** Drills detect the failures that they are meant to, and every fault ends, whatever happens to zkd. */
import { fileURLToPath } from 'node:url';
import { afterEach, expect, it } from 'vitest';
import type { DrillResult } from '../../src/cluster/index.js';
import { KAZOO } from '../support/clients/external-clients.js';
import { damage, DAMAGE } from '../support/damage.js';
import { IMAGE_3_8, IMAGE_3_9_3 } from '../support/images.js';
import { examplesOf, useExampleRunner, withNames } from '../support/scenarios/help-examples.js';
import {
  listResources,
  docker,
  expectNothingLeft,
  IMAGE,
  fetchStatus,
  succeed,
  up,
  useEnsembles,
  ensembleResources,
  WITHOUT_SYNC,
} from '../support/scenario.js';
import { followZkd, startZkd, zkd } from '../support/zkd.js';

const UNTIL_HEALED = 'until [ -e "$ZKD_DRILL_HEALED" ]; do sleep 0.1; done';

const ensembles = useEnsembles();
afterEach(() => ensembles.removeAll());
const typing = useExampleRunner(() => ({}), { 'my-test': `zkd lock run /test -- sh -c '${UNTIL_HEALED}'` });
const WORKER = fileURLToPath(new URL('../support/clients/kazoo/worker.py', import.meta.url));
const SOON = { timeout: 60_000, interval: 100 };

async function create(image = IMAGE, ...flags: string[]): Promise<string> {
  const name = ensembles.name();
  await up(name, '--image', image, '--client-port', 'auto', '--tick-time', '500ms', ...WITHOUT_SYNC, ...flags);
  return name;
}

const startDrill = (name: string, scenarios: string, ...rest: string[]) =>
  startZkd(['cluster', 'drill', name, '--scenario', scenarios, '--yes', '--json', ...rest], {
    env: { PYTHONPATH: KAZOO },
  });

async function drill(...args: Parameters<typeof startDrill>) {
  const { exitCode, stdout } = await startDrill(...args);
  return { exitCode, ...(JSON.parse(stdout) as DrillResult) };
}

async function findContainer(name: string, state: string): Promise<string> {
  const find = () => docker('ps', '-aq', '--filter', `label=zkd.cluster=${name}`, '--filter', `status=${state}`);
  await expect.poll(find, SOON).not.toBe('');
  return find();
}

it('a client that ignores an expired session fails, and the corrected one passes', async () => {
  const name = await create();
  expect(await drill(name, 'expire', '--', 'python3', WORKER, 'careless')).toMatchObject({
    exitCode: 10,
    scenarios: [{ status: 'failed', commandExitCode: 1, lost: 0 }],
  });
  expect(await drill(name, 'expire', '--', 'python3', WORKER, 'careful')).toMatchObject({
    exitCode: 0,
    scenarios: [{ status: 'passed' }],
  });
  expect(await drill(name, 'expire')).toMatchObject({ exitCode: 10, scenarios: [{ status: 'not-run' }] });

  const { network, internalConnect } = (await fetchStatus(name)).cluster;
  const shell = ['--entrypoint', 'zkCli.sh', IMAGE, '-timeout', '2000', '-server', internalConnect];
  const container = await docker('run', '--detach', '--interactive', '--network', network, ...shell);
  const other = followZkd(['lock', 'hold', '/other', '--cluster', name]);
  try {
    await other.waitForOutput('/other');
    await expect.poll(() => docker('logs', container), SOON).toContain('SyncConnected');
    expect(await succeed(['cluster', 'fault', 'expire', '--container', container, '--cluster', name])).toMatchObject({
      sessions: [expect.any(String)],
    });
    await expect.poll(() => docker('logs', container), SOON).toContain('state:Expired');
    expect(await succeed(['lock', 'inspect', '/other', '--cluster', name])).toMatchObject({ lock: { held: true } });
  } finally {
    await docker('rm', '--force', '--volumes', container);
  }
});

/** Runs a shell script as the command. */
const drillScript = (name: string, scenarios: string, script: string, ...flags: string[]) =>
  drill(name, scenarios, '--hold', '5s', ...flags, '--', 'sh', '-c', script);

const failedWith = (text: string) => ({ status: 'failed', causes: [expect.stringContaining(text) as string] });

it("a command without a session fails, and zkd's own writers and probes do not count", async () => {
  const name = await create();
  const scenarios = 'kill-leader,isolate-leader,pause-follower,expire';
  const script = `zkd znode ls /; touch "$ZKD_DRILL_READY"; ${UNTIL_HEALED}`;
  expect(await drillScript(name, scenarios, script, '--wait-ready')).toMatchObject({
    exitCode: 10,
    scenarios: Array(4).fill(failedWith('no application session existed during the fault')) as unknown,
  });
  expect(await drillScript(name, 'pause-leader,kill-leader', 'exit 3', '--wait-ready')).toMatchObject({
    exitCode: 10,
    scenarios: Array(2).fill(failedWith('exited with code 3 before it created $ZKD_DRILL_READY')) as unknown,
  });
});

it('a session on a paused member counts, and so do short sessions and those older than the command', async () => {
  const name = await create(IMAGE, '--set', 'maxSessionTimeout=40000');
  expect(await drillScript(name, 'pause-follower', 'true')).toMatchObject({
    scenarios: [failedWith('the command exited before the fault')],
  });
  const onPausedMember = `zkd lock run /job --session-timeout 40s -- sh -c '${UNTIL_HEALED}'`;
  expect(await drillScript(name, 'pause-follower,pause-majority', onPausedMember)).toMatchObject({ exitCode: 0 });
  const short = 'until [ -e "$ZKD_DRILL_HEALED" ]; do zkd znode ls / >/dev/null 2>&1; done; true';
  expect(await drillScript(name, 'kill-follower,kill-majority', short)).toMatchObject({ exitCode: 0 });
  await followZkd(['lock', 'hold', '/old', '--session-timeout', '40s', '--cluster', name]).waitForOutput('/old');
  expect(
    await drillScript(name, 'kill-leader', `touch "$ZKD_DRILL_READY"; ${UNTIL_HEALED}`, '--wait-ready'),
  ).toMatchObject({ exitCode: 0 });
  const warning = expect.stringContaining('sessions older than the command') as string;
  expect(await drillScript(name, 'pause-follower', 'true')).toMatchObject({
    scenarios: [{ status: 'passed', warnings: expect.arrayContaining([warning]) as unknown }],
  });
});

it('writes that are removed from one member are reported as lost', async () => {
  // Later releases do not start with a gap in their log.
  const name = await create(IMAGE_3_9_3, '--set', 'snapCount=10');
  const drilling = drill(name, 'pause-follower,kill-leader', '--hold', '4s');
  await damage(DAMAGE.gap.replace('sed -n 2p', 'sed -n 2,5p'), await findContainer(name, 'exited'));
  const { exitCode, scenarios } = await drilling;
  expect(exitCode).toBe(10);
  expect(scenarios.map(({ lost }) => Math.sign(lost ?? -1))).toEqual([0, 1]);
  expect(scenarios[1]?.causes[0]).toMatch(new RegExp(`^member ${scenarios[1]?.members.join()} is missing \\d+`));
});

it('an interrupted drill heals a secure ensemble; a second drill is rejected, but cleans up after a killed one', async () => {
  const name = await create(IMAGE, '--secure');
  for (const signal of ['SIGINT', 'SIGKILL'] as const) {
    const first = startDrill(name, 'pause-majority', '--hold', '5m');
    await findContainer(name, 'paused');
    expect(await drill(name, 'kill-leader')).toMatchObject({ exitCode: 4 });
    first.kill(signal);
    await first;
    if (signal === 'SIGKILL')
      expect(await drill(name, 'isolate-follower', '--hold', '1s')).toMatchObject({ exitCode: 0 });
    expect(await zkd(['znode', 'ls', '/', '--cluster', name])).toMatchObject({ stdout: 'zookeeper' });
    expect(await listResources(name)).toEqual(ensembleResources(name, 3));
  }
});

it('on 3.8, a partition ends by its timer, by up and by down, and the trace follows', async () => {
  const name = await create(IMAGE_3_8);
  const trace = followZkd(['cluster', 'trace', name, '--follow', '--since', new Date().toISOString()]);
  const isolate = (...args: string[]) => succeed(['cluster', 'fault', 'isolate', ...args, '--cluster', name]);
  await isolate('leader', '--for', '5s');
  for (const text of [
    'lost its leader',
    'in round 2: ',
    'synchronization: ',
    'epoch 2 starts',
    'stops leading',
    'no longer isolated',
  ])
    await trace.waitForOutput(text);
  await succeed(['cluster', 'wait', name, '--for', 'ready']);
  await expect.poll(() => listResources(name), SOON).toEqual(ensembleResources(name, 3));
  await isolate('majority');
  expect((await up(name)).plan).toEqual([expect.stringContaining('end the fault "isolate"')]);
  await isolate('2');
  await succeed(['cluster', 'down', name, '--volumes']);
  await expectNothingLeft(name);
});

it('without perl, partitions are rejected in advance, and a drill lists them as not run', async () => {
  const bare = ensembles.name();
  await docker('run', '--name', bare, '--network', 'none', '--user', '0', IMAGE, 'rm', '/usr/bin/perl');
  await docker('commit', '--change', 'CMD ["zkServer.sh", "start-foreground"]', bare, `${bare}:3.9`);
  await docker('rm', '--volumes', bare);
  ensembles.defer(() => docker('rmi', '--force', `${bare}:3.9`));
  const name = await create(`${bare}:3.9`);
  for (const fault of [['isolate', 'leader'], ['expire']])
    expect(await zkd(['cluster', 'fault', ...fault, '--cluster', name])).toMatchObject({
      exitCode: 12,
      stderr: expect.stringContaining('perl') as string,
    });
  expect(await drill(name, 'isolate-leader,pause-follower', '--hold', '100ms')).toMatchObject({
    exitCode: 0,
    scenarios: [{ status: 'not-run' }, { status: 'passed' }],
  });
});

it('cluster run removes the ensemble that a killed run has left behind', async () => {
  const name = ensembles.name();
  const run = (script: string) =>
    startZkd(['cluster', 'run', name, '--size', '1', '--image', IMAGE, '--', 'sh', '-c', script]);
  await run('zkd znode create /old && kill -KILL $PPID');
  expect(await listResources(name)).toEqual(ensembleResources(name, 1));
  expect(await run(`zkd cluster run ${name} -- true; echo $?; zkd znode ls /`)).toMatchObject({
    exitCode: 0,
    stdout: '4\nzookeeper',
  });
  await expectNothingLeft(name);
});

it('the examples in the help work unchanged', async () => {
  const name = await create();
  for (const example of ['fault', 'heal', 'drill'].flatMap((verb) => examplesOf(`cluster:${verb}`))) {
    const { exitCode, output } = await typing.type(withNames(example, () => name));
    expect(exitCode, `${example}\n${output}`).toBe(0);
  }
});

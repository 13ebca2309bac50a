/** The reports about locks and elections of other programs and of CI jobs. */
import { beforeEach, describe, expect, it } from 'vitest';
import { MINIMUM_HOLD_NODE } from '../../../../src/services/recipes/inspect/minimum-hold-node.js';
import { openFakeSession } from '../../../fakes/fake-session.js';
import { loadCapturedZnodes } from '../../../support/fixtures/captured-znodes.js';
import { createLockWorld, enqueue, type LockWorld } from '../../../support/worlds/lock-world.js';

let world: LockWorld;
beforeEach(async () => {
  world = await createLockWorld();
  world.znodes.put('/job');
});

async function readOutput(commandLine: string): Promise<string> {
  const [id = '', ...argv] = commandLine.split(' ');
  const { stdout, stderr } = await world.run(id, argv);
  return stdout + stderr;
}

/** Returns the cell of a column in the first row of a table. */
async function readCell(id: string, title: string): Promise<string | undefined> {
  const [titles = [], cells = []] = (await readOutput(id)).split('\n').map((line) => line.split(/ {2,}/));
  return cells[titles.indexOf(title)];
}

describe('the election', () => {
  it.each([
    ['spark', '/spark/leader_election'],
    ['flink', '/flink/default/leader/latch'],
  ])('of a real %s has a leader and a standby', async (program, path) => {
    await loadCapturedZnodes(world.znodes, program);
    expect((await world.json('leader:ls', [])).document['elections']).toMatchObject([
      { path, recipe: 'curator-latch', leader: { sequence: 0 }, candidates: [{ sequence: 1 }], warnings: [] },
    ]);
    expect(await readCell('leader:ls', 'CANDIDATES')).toBe('1');
  });

  it.each([
    ['hdfs', 'hdfs-namenode', 'nn1.lan:8020'],
    ['yarn', 'yarn-resource-manager', 'rm1'],
  ])('of a real elector of %s has an unknown number of standbys', async (program, recipe, data) => {
    await loadCapturedZnodes(world.znodes, program);
    const { document } = await world.json('leader:ls', []);
    expect(document['elections']).toMatchObject([{ recipe, leader: { data }, candidates: [], warnings: [] }]);
    expect(await readCell('leader:ls', 'CANDIDATES')).toBe('unknown');
  });

  it("of YARN with Curator's latch can have 0 standbys", async () => {
    world.znodes.put('/yarn-leader-election/prod');
    await enqueue(await world.client('rm'), '/yarn-leader-election/prod', 'latch-', 'rm1');
    expect(await readCell('leader:ls', 'CANDIDATES')).toBe('0');
  });

  it("of Pulsar's extensible load manager is found", async () => {
    world.znodes.put('/loadbalance/extension');
    const broker = await world.client('broker');
    const data = Buffer.from('{"serviceUrl":"http://b1:8080"}');
    await broker.create('/loadbalance/extension/leader', data, { mode: 'ephemeral' });
    expect(await readCell('leader:ls', 'LEADER')).toBe('broker "http://b1:8080"');
    expect(await readCell('leader:ls', 'CANDIDATES')).toBe('unknown');
  });
});

describe('the locks of a real Hive', () => {
  beforeEach(() => loadCapturedZnodes(world.znodes, 'hive'));

  it('get a warning if they have no session, but not for being nested', async () => {
    const database = '/hive_zookeeper_namespace/sales';
    const warnings = [expect.stringContaining('belongs to no session') as string];
    expect((await world.json('lock:ls', [])).document['locks']).toMatchObject([
      { path: database, recipe: 'hive-lock', warnings: [] },
      { path: `${database}/items`, warnings },
      { path: `${database}/orders`, holders: [{ mode: 'read' }, { mode: 'read' }], warnings },
      { path: `${database}/orders/day=1`, holders: [{ mode: 'exclusive' }], warnings: [] },
    ]);
  });

  it('show their query and its address, and an unknown number of waiters', async () => {
    expect(await readCell('lock:ls', 'HOLDER')).toMatch(/"hive_\d{14}_.*staging:[\d.]+"/);
    expect(await readCell('lock:ls', 'WAITING')).toBe('unknown');
  });
});

describe('a long name', () => {
  const NAME = 'http://druid-coordinator-0.druid-coordinator.analytics.svc.cluster.local:8081';

  it.each(['leader:ls', 'leader:inspect /job', 'lock:inspect /job', 'lock:graph', 'lock:run /job --no-wait -- true'])(
    'is shortened by %s',
    async (commandLine) => {
      await enqueue(await openFakeSession(world.znodes), '/job', 'lock-', NAME);
      await enqueue(await world.client('waiter'), '/job');
      expect(await readOutput(commandLine)).toContain(`${NAME.slice(0, 30)}…${NAME.slice(-30)}`);
    },
  );

  it('may have brackets and line breaks', async () => {
    await enqueue(await openFakeSession(world.znodes), '/job', 'lock-', `${NAME}:select a[0]\nfrom t`);
    expect(await readOutput('lock:inspect /job')).toContain('select a[0] from t');
  });

  it('is complete in JSON, and is not used by --output name', async () => {
    await enqueue(await world.client('druid'), '/job', 'lock-', NAME);
    await enqueue(await world.client('waiter'), '/job');
    expect(await readOutput('leader:inspect /job --output name')).toBe('druid\n');
    expect(await readOutput('leader:inspect /job --json')).toContain(NAME);
    expect(await readOutput('lock:graph --json')).toContain(NAME);
  });
});

describe('the CI job', () => {
  const job = 'https://ci.example/platform-team/database-migrations/-/jobs/1234567890';
  const owner = { host: 'runner', pid: 7, job };
  const COMMANDS = ['lock:ls', 'lock:inspect /job', 'lock:run /job --no-wait -- true'];

  it.each(COMMANDS)('of a holder is shown by %s', async (commandLine) => {
    await enqueue(await world.client('runner'), '/job', 'lock-', JSON.stringify({ zkd: owner }));
    expect(await readOutput(commandLine)).toContain(job);
  });

  it.each(COMMANDS)('of a minimum hold is shown by %s', async (commandLine) => {
    world.znodes.put(`/job/${MINIMUM_HOLD_NODE}`, { data: JSON.stringify({ zkd: { ...owner, atLeastMs: 600_000 } }) });
    expect(await readOutput(commandLine)).toContain(job);
  });
});

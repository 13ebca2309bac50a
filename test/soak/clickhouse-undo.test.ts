/**
 * Undoes accidents in the tree of Debian's ClickHouse, whose two replicas keep inserting, merging and cleaning up. On
 * fakes: test/commands/znode/restore-busy.test.ts.
 */
// @module-tag root
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import type { HistoryDocument } from '../../src/cli/render/undo/history.js';
import type { CounterReport } from '../../src/znodes/index.js';
import { OPEN_ACL, parseAcl, type TransactionStep, type ZooKeeperSession } from '../../src/zookeeper/index.js';
import { createTable, insertRow, keepInserting, startReplicas, type Replica } from '../support/clients/clickhouse.js';
import { docker, useEnsembles } from '../support/scenario.js';
import { runPlainServers, type PlainServers } from '../support/scenarios/plain-servers.js';
import { zkd } from '../support/zkd.js';

const ensembles = useEnsembles();
const POLL = { timeout: 90_000, interval: 500 };
let servers: PlainServers;
let session: ZooKeeperSession;
let replicas: [Replica, Replica];

const runZkd = (...args: string[]) => zkd([...args, '--connect', servers.connect]);
const deleteAll = (path: string, ...flags: string[]) =>
  docker('exec', servers.containers[0] ?? '', 'zkCli.sh', '-waitforconnection', 'deleteall', path, ...flags);

async function readHistory(path: string): Promise<HistoryDocument[]> {
  const { stdout } = await runZkd('znode', 'history', path, '--recursive', '--json');
  return stdout.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line) as HistoryDocument]));
}

/** Creates a table, and inserts until both replicas have cleaned up their parts several times. */
async function runTable(table: string): Promise<() => Promise<void>> {
  for (const replica of replicas) await createTable(replica, table);
  const stopInserting = keepInserting(replicas, table);
  onTestFinished(stopInserting);
  const countCleanUps = async (): Promise<number> => {
    const changes = await readHistory(`/clickhouse/${table}/replicas/r2/parts`);
    const deletes = changes.filter(({ type, path }) => type === 'deleted' && path.endsWith('/columns'));
    return new Set(deletes.map(({ zxid }) => zxid)).size;
  };
  await expect.poll(countCleanUps, { ...POLL, interval: 2000 }).toBeGreaterThan(5);
  return stopInserting;
}

/** Returns the deletes that `isAccident` selects, without those of ephemeral znodes. */
async function listDeletes(path: string, isAccident: (change: HistoryDocument, all: HistoryDocument[]) => boolean) {
  const all = await readHistory(path);
  const ephemerals = new Set(all.filter(({ kind }) => kind === 'ephemeral').map((change) => change.path));
  return all.filter((change) => change.type === 'deleted' && !ephemerals.has(change.path) && isAccident(change, all));
}

/** zkCli's session is the only one that creates nothing. */
function listDeletesOfZkCli(path: string): Promise<HistoryDocument[]> {
  let creators: Set<string> | undefined;
  return listDeletes(path, (change, all) => {
    creators ??= new Set(all.filter(({ type }) => type === 'created').map((one) => one.session));
    return !creators.has(change.session);
  });
}

/** Checks that zkd offers the first delete as the most likely start, and would restore exactly these znodes. */
async function expectExactPlan(path: string, deletes: readonly HistoryDocument[]): Promise<string[]> {
  const zxid = deletes[0]?.zxid ?? expect.unreachable();
  const { stderr } = await runZkd('znode', 'restore', path, '--deleted');
  expect(new RegExp(`Session ${deletes[0]?.session}[^]*?--before (\\w+)`, 'i').exec(stderr)?.[1], stderr).toBe(zxid);
  const undo = ['znode', 'restore', path, '--deleted', '--before', zxid];
  const { stdout } = await runZkd(...undo, '--dry-run');
  const planned = Array.from(stdout.matchAll(/^\+ (\S+)/gm), ([, one]) => one);
  const missing: string[] = [];
  for (const change of deletes) if (!(await session.exists(change.path))) missing.push(change.path);
  expect(planned.sort()).toEqual(missing.sort());
  return [...undo, '--yes'];
}

async function expectRestored(deletes: readonly HistoryDocument[]): Promise<void> {
  const created = (await readHistory('/clickhouse')).filter(({ type }) => type === 'created');
  const lastZxid = BigInt(deletes.at(-1)?.zxid ?? 0);
  const restored = new Set(created.filter(({ zxid }) => BigInt(zxid) > lastZxid).map(({ path }) => path));
  expect(deletes.map(({ path }) => path).filter((path) => !restored.has(path))).toEqual([]);
}

/** The replicas have lost their ephemeral znodes, which they create again when the table restarts. */
async function expectReplication(table: string): Promise<void> {
  for (const replica of replicas) await replica.query(`SYSTEM RESTART REPLICA ${table}`);
  const countRows = () => Promise.all(replicas.map((replica) => replica.query(`SELECT count() FROM ${table}`)));
  // The counts would also agree while each replica lacks as many rows of the other.
  const readRows = () => Promise.all(replicas.map((replica) => replica.query(`SELECT id FROM ${table} ORDER BY id`)));
  await expect.poll(async () => new Set(await readRows()).size, POLL).toBe(1);
  const expected = String(Number((await countRows())[0]) + replicas.length);
  for (const replica of replicas) await insertRow(replica, table);
  await expect.poll(countRows, POLL).toEqual([expected, expected]);
}

/** Deletes a table's tree completely. zkCli gives up if the application changes the tree meanwhile. */
async function deleteCompletely(table: string, stopInserting: () => Promise<void>): Promise<void> {
  await stopInserting();
  const tryDelete = async (): Promise<unknown> => {
    await deleteAll(`/clickhouse/${table}`).catch(() => undefined);
    return session.exists(`/clickhouse/${table}`);
  };
  await expect.poll(tryDelete, POLL).toBeNull();
}

beforeAll(async () => {
  servers = await runPlainServers(ensembles, 1, '--env', 'ZOO_CFG_EXTRA=preAllocSize=256');
  session = await servers.open();
  replicas = await startReplicas(ensembles, servers.connect);
}, 600_000);

it.each(['/clickhouse/dropped1', '/clickhouse'])('a DROP TABLE is undone exactly with the path %s', async (path) => {
  const table = path === '/clickhouse' ? 'dropped2' : 'dropped1';
  await Promise.all([runTable(table), runTable(`beside_${table}`)]);
  await replicas[1].query(`DROP TABLE ${table}`);
  // The replica stops all its work before it removes its tree, children first.
  const root = `/clickhouse/${table}/replicas/r2`;
  const history = await readHistory(root);
  // Meanwhile, the other replica checks that a part is absent here, by creating and deleting it in one transaction.
  const owner = history.findLast((one) => one.path === root)?.session;
  const changes = history.filter((one) => one.session === owner);
  const stoppedAt = BigInt(
    changes.findLast((one) => one.type !== 'deleted' || one.path.endsWith('/is_active'))?.zxid ?? 0,
  );
  const afterStop = await listDeletes(root, (one) => one.session === owner && BigInt(one.zxid) > stoppedAt);
  // Only the removal deletes in transactions. A single delete is that of a last queue entry, or of the root.
  const deletes = afterStop.filter(({ cause, path: deleted }) => cause === 'transaction' || deleted === root);
  expect(deletes.length).toBeGreaterThan(15);
  expect(await runZkd(...(await expectExactPlan(path, deletes)))).toMatchObject({ exitCode: 0 });
  await expectRestored(deletes);
});

it('a deleteall is undone exactly, and the replicas continue', async () => {
  await deleteCompletely('deleted', await runTable('deleted'));
  const deletes = await listDeletesOfZkCli('/clickhouse/deleted');
  const undo = await expectExactPlan('/clickhouse/deleted', deletes);
  const { exitCode, stderr } = await runZkd(...undo);
  expect(exitCode, stderr).toBe(0);
  expect(stderr).toContain('Run SYSTEM RESTART REPLICA on every replica of the table in /clickhouse/deleted.');
  await expectRestored(deletes);
  await expectReplication('deleted');
  // The replicas clean up restored znodes, which a second run must not bring back.
  onTestFinished(keepInserting(replicas, 'deleted'));
  await expect.poll(async () => (await runZkd(...undo, '--dry-run')).stderr, POLL).toContain('Already restored once');
  expect((await runZkd(...undo)).stdout).toContain('nothing to do');
});

it('a deleteall that the replicas have interrupted is undone exactly, and they continue', async () => {
  const stopInserting = await runTable('interrupted');
  // ZooKeeper rejects the batch with this znode, and zkCli sends no more after that.
  await session.create('/clickhouse/interrupted/mutations/held', Buffer.alloc(0));
  await session.setAcl('/clickhouse/interrupted/mutations', parseAcl('world:anyone:ra'));
  const tryDelete = async (): Promise<number> => {
    await deleteAll('/clickhouse/interrupted', '-b', '10').catch(() => undefined);
    // zkCli deletes nothing if a znode vanishes while it lists the tree. On a slow machine, that can happen every time.
    await stopInserting();
    return (await listDeletesOfZkCli('/clickhouse/interrupted')).length;
  };
  await expect.poll(tryDelete, POLL).toBeGreaterThan(0);
  await session.setAcl('/clickhouse/interrupted/mutations', OPEN_ACL);
  await session.delete('/clickhouse/interrupted/mutations/held');
  const deletes = await listDeletesOfZkCli('/clickhouse/interrupted');
  expect(await runZkd(...(await expectExactPlan('/clickhouse/interrupted', deletes)))).toMatchObject({ exitCode: 0 });
  await expectRestored(deletes);
  await expectReplication('interrupted');
});

it('a log with a counter above the limit is named first, and continues after the suggested command', async () => {
  const log = '/clickhouse/old/log';
  const stopInserting = await runTable('old');
  const pair: TransactionStep[] = [
    { kind: 'create', path: `${log}/x`, data: Buffer.alloc(0), acl: OPEN_ACL },
    { kind: 'delete', path: `${log}/x` },
  ];
  for (let round = 0; round < 110; round += 1) await session.transact(Array.from({ length: 1000 }, () => pair).flat());
  await insertRow(replicas[0], 'old');
  await deleteCompletely('old', stopInserting);
  const undo = await expectExactPlan('/clickhouse/old', await listDeletesOfZkCli('/clickhouse/old'));
  expect((await runZkd(...undo.slice(0, -1))).stderr).toMatch(/"\/clickhouse\/old\/log" .*--counter-limit 11\d{4}/);
  const { exitCode, stderr } = await runZkd(...undo);
  expect(exitCode).toBe(9);

  const measureLogs = async (): Promise<number> =>
    Number.parseInt(await docker('exec', servers.containers[0] ?? '', 'du', '--bytes', '--summarize', '/datalog'), 10);
  const bytesBefore = await measureLogs();
  const suggested = /next: zkd (.*)/.exec(stderr)?.[1]?.split(' ') ?? [];
  const second = await zkd([...suggested, '--yes', '--json']);
  expect(second.exitCode, second.stderr).toBe(0);
  const { counters } = JSON.parse(second.stdout) as { counters: CounterReport };
  expect(((await measureLogs()) - bytesBefore) / counters.logBytes.raised).toBeCloseTo(1, 1);
  await expectReplication('old');
});

/**
 * Follows the manual's steps for two replicas of Debian's ClickHouse, after ZooKeeper was restored or lost its data.
 * A ledger has the acknowledged inserts. That release has no SYSTEM RESTORE REPLICA.
 *
 * The SQL blocks are identified by their order.
 */
// @module-tag root
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, it } from 'vitest';
import { createTable, insertRow, startReplicas, type Replica } from '../support/clients/clickhouse.js';
import { freePort } from '../support/free-port.js';
import { IMAGE, succeed, up, useEnsembles } from '../support/scenario.js';
import { codeBlocksOf, readManual } from '../support/scenarios/manual-section.js';
import { followSteps, readSteps } from '../support/scenarios/manual-steps.js';
import { startZkd } from '../support/zkd.js';

const ensembles = useEnsembles();
const POLL = { timeout: 90_000, interval: 500 };
const name = ensembles.name();
let settings: string[];
let folder: string;
let replicas: [Replica, Replica];

interface Table {
  readonly name: string;
  /** The ids of the acknowledged inserts, in ascending order. */
  readonly ledger: number[];
}

async function readIds(replica: Replica, table: Table): Promise<number[]> {
  const rows = await replica.query(`SELECT id FROM ${table.name} ORDER BY id`);
  return rows.split('\n').map(Number);
}

async function queryAll(sql: string): Promise<void> {
  for (const replica of replicas) await replica.query(sql);
}

async function insertRows(table: Table, rowsPerReplica: number): Promise<void> {
  for (let round = 0; round < rowsPerReplica; round += 1)
    for (const replica of replicas) table.ledger.push(await insertRow(replica, table.name));
}

async function expectAllRows(table: Table): Promise<void> {
  const readAll = () => Promise.all(replicas.map((replica) => readIds(replica, table)));
  await expect.poll(readAll, POLL).toEqual([table.ledger, table.ledger]);
}

/** Inserts rows, and waits until both replicas have merged them into one part. */
async function growTable(table: Table): Promise<void> {
  await insertRows(table, 10);
  await expectAllRows(table);
  const countParts = `SELECT count() FROM system.parts WHERE active AND table = '${table.name}'`;
  const merge = async (): Promise<string[]> => {
    await replicas[0].query(`OPTIMIZE TABLE ${table.name}`);
    return Promise.all(replicas.map((replica) => replica.query(countParts)));
  };
  await expect.poll(merge, POLL).toEqual(['1', '1']);
}

async function startTable(tableName: string): Promise<Table> {
  const table: Table = { name: tableName, ledger: [] };
  for (const replica of replicas) await createTable(replica, tableName);
  await growTable(table);
  return table;
}

/** Takes a backup, and then inserts rows that it does not know of. Returns the file. */
async function backUpAndContinue(table: Table): Promise<string> {
  const file = join(folder, `${table.name}.tar.gz`);
  await succeed(['cluster', 'backup', file, '--cluster', name, '--no-verify']);
  await growTable(table);
  return file;
}

/** Waits until both replicas have a session with the current ensemble. */
async function waitForSessions(): Promise<void> {
  await expect.poll(() => queryAll("SELECT name FROM system.zookeeper WHERE path = '/'"), POLL).toBeUndefined();
}

const countReadOnly = (replica: Replica, table: Table): Promise<string> =>
  replica.query(`SELECT count() FROM system.replicas WHERE is_readonly AND table = '${table.name}'`);

/** Follows the section for one table. `restore` runs its shell commands. SQL blocks are identified by their order. */
async function followSection(table: Table, restore?: (section: string) => Promise<void>): Promise<void> {
  const page = readManual('docs/clickhouse.md', 'Restore ZooKeeper');
  const section = page.replaceAll('events', table.name).replaceAll(/\bzk\b(?!\.)/g, name);
  const blocks = codeBlocksOf(section, 'sql').map((block) => block.split(';\n').filter(Boolean));
  expect(blocks).toHaveLength(4);
  const [detach = [], , recreate = [], attach = []] = blocks;
  for (const sql of detach) await queryAll(sql);
  await restore?.(section);
  await waitForSessions();
  for (const sql of recreate) await queryAll(sql);
  for (const sql of attach) await replicas[0].query(sql);
}

async function expectReplication(table: Table): Promise<void> {
  await expectAllRows(table);
  await growTable(table);
  await queryAll(`DROP TABLE ${table.name}_old`);
  await queryAll(`SYSTEM RESTART REPLICA ${table.name}`);
  await expectAllRows(table);
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-clickhouse-restore-'));
  ensembles.defer(() => rm(folder, { recursive: true }));
  settings = ['--size', '1', '--image', IMAGE, '--client-port', String(await freePort())];
  const { cluster } = await up(name, ...settings);
  replicas = await startReplicas(ensembles, cluster.connect);
}, 600_000);

it('the steps of the manual keep every acknowledged insert after a restore', async () => {
  const table = await startTable('restored');
  const backup = await backUpAndContinue(table);
  await followSection(table, async (section) => {
    const steps = readSteps(section.replace('zk.tar.gz', backup));
    expect(await followSteps(steps, { ZKD_CLUSTER: name })).toEqual([]);
  });
  await expectReplication(table);
});

it('without the steps, replicas lose acknowledged inserts after a restore, and cannot restart', async () => {
  const table = await startTable('unprepared');
  const backup = await backUpAndContinue(table);
  const restore = ['cluster', 'restore', backup, name, '--replace'];
  expect((await startZkd(restore, { cwd: folder })).exitCode).toBe(12);
  expect((await startZkd([...restore, '--force'], { cwd: folder })).exitCode).toBe(0);
  await waitForSessions();
  for (const replica of replicas) await expect.poll(() => countReadOnly(replica, table), POLL).toBe('0');
  const rowsBefore = [...table.ledger];
  await insertRows(table, 5);
  for (const replica of replicas) expect(await readIds(replica, table)).toEqual(rowsBefore);

  await expect(replicas[0].query(`SYSTEM RESTART REPLICA ${table.name}`)).rejects.toThrow("doesn't look like the set");
  await expect(readIds(replicas[0], table)).rejects.toThrow("doesn't exist");
});

it('replicas are read-only after the loss of all metadata, and the steps keep every acknowledged insert', async () => {
  const table = await startTable('lost');
  await succeed(['cluster', 'down', name, '--volumes', '--yes']);
  await up(name, ...settings);
  await waitForSessions();
  for (const replica of replicas) await expect.poll(() => countReadOnly(replica, table), POLL).toBe('1');
  await expect(insertRow(replicas[0], table.name)).rejects.toThrow('readonly');
  await followSection(table);
  await expectReplication(table);
});

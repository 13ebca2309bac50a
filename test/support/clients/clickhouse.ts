/** Replicas of Debian's ClickHouse on loopback, which keep inserting into a replicated table and merging its parts. */
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { execa } from 'execa';
import { expect, vi } from 'vitest';
import { freePort } from '../free-port.js';
import { CACHE } from '../machines/machine.js';
import type { Ensembles } from '../scenario.js';

const FOLDER = join(CACHE, 'clickhouse');
const SERVER = join(FOLDER, 'usr/sbin/clickhouse-server');
const INSERT_INTERVAL_MS = 250;

export interface Replica {
  readonly name: string;
  query(sql: string): Promise<string>;
}

/** Installs the libraries, but only unpacks the server, because its package would start a service. */
async function installClickHouse(): Promise<void> {
  if (existsSync(SERVER)) return;
  await execa('apt-get', ['install', '--yes', '--no-install-recommends', 'clickhouse-common', 'libjemalloc2']);
  await mkdir(FOLDER, { recursive: true });
  await execa('apt-get', ['download', 'clickhouse-server'], { cwd: FOLDER });
  const archive = (await readdir(FOLDER)).find((name) => name.endsWith('.deb')) ?? expect.unreachable();
  await execa('dpkg-deb', ['--extract', archive, '.'], { cwd: FOLDER });
}

async function startReplica(ensembles: Ensembles, name: string, address: string): Promise<Replica> {
  const folder = await mkdtemp(join(tmpdir(), 'zkd-clickhouse-'));
  const [host, port] = address.split(':');
  const httpPort = await freePort();
  const config = `<yandex>
    <logger><level>warning</level><console>1</console></logger>
    <listen_host>127.0.0.1</listen_host>
    <http_port>${httpPort}</http_port>
    <tcp_port>${await freePort()}</tcp_port>
    <interserver_http_host>127.0.0.1</interserver_http_host>
    <interserver_http_port>${await freePort()}</interserver_http_port>
    <path>${folder}/data/</path>
    <mark_cache_size>10000000</mark_cache_size>
    <zookeeper><node><host>${host}</host><port>${port}</port></node></zookeeper>
    <macros><replica>${name}</replica></macros>
    <profiles><default/></profiles>
    <quotas><default/></quotas>
    <users><default>
      <password/><profile>default</profile><quota>default</quota><networks><ip>127.0.0.1</ip></networks>
    </default></users>
  </yandex>`;
  await writeFile(join(folder, 'config.xml'), config);
  const child = execa(SERVER, ['--config-file=config.xml'], {
    cwd: folder,
    reject: false,
    stdio: 'ignore',
  });
  ensembles.defer(async () => {
    child.kill('SIGKILL');
    await child;
    await rm(folder, { recursive: true });
  });
  const query = async (sql: string): Promise<string> => {
    const response = await fetch(`http://127.0.0.1:${httpPort}/`, { method: 'POST', body: sql });
    const text = await response.text();
    if (!response.ok) throw new Error(`${name}: ${text}`);
    return text.trim();
  };
  await vi.waitFor(() => query('SELECT 1'), { timeout: 60_000, interval: 200 });
  return { name, query };
}

/** Starts the replicas r1 and r2. `address` is that of one ZooKeeper server. */
export async function startReplicas(ensembles: Ensembles, address: string): Promise<[Replica, Replica]> {
  await installClickHouse();
  return Promise.all([startReplica(ensembles, 'r1', address), startReplica(ensembles, 'r2', address)]);
}

/** Creates a table that cleans up its parts, its log and its checksums every second. */
export async function createTable(replica: Replica, table: string): Promise<void> {
  await replica.query(`CREATE TABLE ${table} (id UInt64)
    ENGINE = ReplicatedMergeTree('/clickhouse/${table}', '${replica.name}') ORDER BY id
    SETTINGS old_parts_lifetime = 1, cleanup_delay_period = 1, cleanup_delay_period_random_add = 1,
      min_replicated_logs_to_keep = 10, replicated_deduplication_window = 10`);
}

let lastId = 0;

/** Returns the id of the new row, once ClickHouse has acknowledged it. */
export async function insertRow(replica: Replica, table: string): Promise<number> {
  lastId += 1;
  const id = lastId;
  await replica.query(`INSERT INTO ${table} VALUES (${id})`);
  return id;
}

/** Inserts on all replicas, and ignores failures, until the returned function is called. */
export function keepInserting(replicas: readonly Replica[], table: string): () => Promise<void> {
  const stopping = new AbortController();
  const loops = replicas.map(async (replica) => {
    while (!stopping.signal.aborted) {
      await insertRow(replica, table).catch(() => undefined);
      await sleep(INSERT_INTERVAL_MS);
    }
  });
  return async () => {
    stopping.abort();
    await Promise.all(loops);
  };
}

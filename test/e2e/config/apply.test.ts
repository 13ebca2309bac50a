/** Tests configuration on a real ensemble, with faults and with other clients that write keys. */
import { randomBytes } from 'node:crypto';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { readConfiguration } from '../../../src/services/configuration/index.js';
import { retryUntil } from '../../../src/runtime/async/retry-until.js';
import { digestId, openSession, parseConnectString, type ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { openKazoo, openZkCli } from '../../support/clients/external-clients.js';
import { itInSoak } from '../../support/run/long-forms.js';
import { docker, expectFailure, succeed, type Cluster, useEnsembles } from '../../support/scenario.js';
import { resultOf, startZkd, zkd, type ZkdOptions } from '../../support/zkd.js';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));
const ALICE = 'digest:alice:pass';
const STATE = '/zkd/config/roots/config';
const STAGED = '/zkd/config/staged';
/** These keys need several transactions. The run time depends on the number of nodes rather than their size. */
const KEYS = 500;
const VALUE_BYTES = 4000;
/** The shortest session timeout that the servers grant. */
const SESSION_MS = 4000;

const ensembles = useEnsembles();
let cluster: Cluster;
let folder: string;
let connectOptions: Required<Pick<ZkdOptions, 'env'>>;
let session: ZooKeeperSession;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-apply-'));
  ({ cluster } = await ensembles.share());
  connectOptions = { env: { ZKD_CONNECT: cluster.connect, ZKD_AUTH: ALICE, DOCKER_HOST: 'tcp://127.0.0.1:1' } };
  session = await openSession({
    servers: parseConnectString(cluster.connect).servers,
    auth: [{ scheme: 'digest', credential: 'alice:pass' }],
    sessionTimeoutMs: 40_000,
    timeoutMs: 40_000,
  });
});
afterAll(async () => {
  await session.close();
  await rm(folder, { recursive: true });
});

/** Writes a file with many keys of an application, all with the same value. Every fiftieth key is secret. */
async function fileOf(app: string, value: string): Promise<string> {
  const file = join(folder, `${app}-${value}.yaml`);
  const line = (number: number): string =>
    `  ${number % 50 === 0 ? 'secret.' : ''}key-${number}: ${value}${'.'.repeat(VALUE_BYTES)}`;
  await writeFile(file, [`${app}:`, ...Array.from({ length: KEYS }, (_, number) => line(number)), ''].join('\n'));
  return file;
}

/** Returns the distinct values among the keys of an application, as zkd's readers see them. */
async function valuesOf(app: string): Promise<string[]> {
  const { keys } = await readConfiguration(session, { root: '/config', prefix: app });
  expect([0, KEYS]).toContain(keys.size);
  return [...new Set(Array.from(keys.values(), ({ value }) => value.toString().replace(/\.+$/, '')))];
}

/** Waits until a change is staged, or decided but not written yet. */
async function waitForPhase(which: 'staged' | 'decided'): Promise<void> {
  for (;;) {
    if (which === 'staged' && (await session.exists(STAGED)) && (await session.children(STAGED)).children.length > 0)
      return;
    if (which === 'decided' && (await isPending())) return;
  }
}

async function isPending(): Promise<boolean> {
  if (!(await session.exists(STATE))) return false;
  const { pending } = JSON.parse((await session.get(STATE)).data.toString()) as { readonly pending: string | null };
  return pending !== null;
}

const apply = (file: string) =>
  startZkd(['config', 'apply', file, '--yes', '--json', '--session-timeout', `${SESSION_MS}ms`], connectOptions);

describe('an apply', () => {
  // The short form is in test/unit/services/configuration/change.test.ts.
  itInSoak(
    'that is killed around its decision is applied completely or not at all, and the next one finishes it',
    async () => {
      const acl = `digest:${digestId('alice:pass')}:cdrwa`;
      expect(
        (await zkd(['znode', 'create', '/config/killed/secret', '--parents', '--acl', acl], connectOptions)).exitCode,
      ).toBe(0);
      expect(resultOf(await apply(await fileOf('killed', 'first'))).exitCode).toBe(0);

      const early = apply(await fileOf('killed', 'second'));
      await waitForPhase('staged');
      early.kill('SIGKILL');
      await early;
      expect(await valuesOf('killed')).toHaveLength(1);

      // The apply may finish before it is killed. In that case, try again with other values.
      let value = '';
      for (let round = 0; !(await isPending()); round += 1) {
        expect(round, 'was never hit in the middle').toBeLessThan(10);
        value = `late-${round}`;
        const late = apply(await fileOf('killed', value));
        await waitForPhase('decided');
        late.kill('SIGKILL');
        await late;
      }
      expect(await valuesOf('killed')).toEqual([value]);
      // Staged values do not reveal secrets either.
      const everybody = { env: { ...connectOptions.env, ZKD_AUTH: '' } };
      const seen = await zkd(['znode', 'export', '/zkd'], everybody);
      expect(seen.exitCode).toBe(9);
      expect(seen.stdout).toContain('killed/key-1');
      expect(seen.stdout).not.toContain('killed/secret');

      expect(await succeed(['config', 'apply', await fileOf('killed', value), '--yes'], connectOptions)).toMatchObject({
        changed: [],
      });
      expect(await isPending()).toBe(false);
      // A killed process could still decide its staged change while its session lives. The first change after the
      // session has expired removes it.
      const isSwept = async (): Promise<true | undefined> => {
        await succeed(['config', 'apply', await fileOf('killed', value), '--yes'], connectOptions);
        return (await session.children(STAGED)).children.length === 0 || undefined;
      };
      expect(await retryUntil(isSwept, { timeoutMs: 3 * SESSION_MS, intervalMs: 500 })).toBe(true);
      const kazoo = await openKazoo(cluster.connect, ALICE);
      const tree = await kazoo.tree('/config/killed');
      await kazoo.end();
      expect(new Set(Object.values(tree).map((text) => text.replace(/\.+$/, '')))).toEqual(new Set(['', value]));
      expect(Object.values(tree).filter(Boolean)).toHaveLength(KEYS);
    },
  );

  it('that races with another one is applied completely or fails with a conflict', async () => {
    const one = await fileOf('both', 'one');
    const two = await fileOf('both', 'two');
    for (let round = 0; round < 2; round += 1) {
      const ends = (await Promise.all([apply(one), apply(two)])).map(resultOf);
      for (const { exitCode, stdout } of ends) expect([0, 4], stdout).toContain(exitCode);
      expect(ends.map(({ exitCode }) => exitCode)).toContain(0);
      expect(await valuesOf('both')).toHaveLength(1);
    }
  });

  itInSoak('that loses the ensemble reports it, and finishes when it is run again', async () => {
    const file = await fileOf('lost', 'value');
    const [{ container } = { container: '' }] = cluster.members;
    const hit = startZkd(
      ['config', 'apply', file, '--yes', '--json', '--timeout', '3s', '--session-timeout', '4s'],
      connectOptions,
    );
    await waitForPhase('staged');
    // Otherwise the apply would finish before a slow engine has killed the server.
    hit.kill('SIGSTOP');
    await docker('kill', container).finally(() => hit.kill('SIGCONT'));
    const { exitCode, stdout } = resultOf(await hit);
    await docker('start', container);
    expect(exitCode, stdout).toBe(6);
    expect(await succeed(['config', 'apply', file, '--yes', '--timeout', '60s'], connectOptions)).toMatchObject({
      dryRun: false,
    });
    expect(await valuesOf('lost')).toEqual(['value']);
    expect(await isPending()).toBe(false);
  });
});

describe('a value', () => {
  it('of a megabyte of binary data comes back byte for byte, also through a file', async () => {
    const bytes = Buffer.concat([Buffer.from('"\n\'\\ $(x)\r\n\0'), randomBytes(1_000_000 - 14), Buffer.from('\n')]);
    await writeFile(join(folder, 'bytes'), bytes);
    await succeed(['config', 'set', 'big/value', '--file', join(folder, 'bytes')], connectOptions);
    const get = () =>
      execa(process.execPath, [join(ROOT, 'bin/run.js'), 'config', 'get', 'big/value'], {
        env: connectOptions.env,
        encoding: 'buffer',
        stripFinalNewline: false,
      });
    expect(Buffer.from((await get()).stdout).equals(bytes)).toBe(true);
    const { stdout: yaml } = await zkd(['config', 'export', 'big'], connectOptions);
    await writeFile(join(folder, 'big.yaml'), `${yaml}\n`);
    await succeed(['config', 'rm', 'big/value'], connectOptions);
    await succeed(['config', 'apply', join(folder, 'big.yaml'), '--yes'], connectOptions);
    expect(Buffer.from((await get()).stdout).equals(bytes)).toBe(true);
    expect(await readFile(join(folder, 'big.yaml'), 'utf8')).toContain('!!binary');
  });

  it('keeps its type below a chroot and a secret folder, until another client creates it again', async () => {
    await succeed(
      ['znode', 'create', '/jail/config/typed/secret', '--parents', '--acl', 'auth::cdrwa'],
      connectOptions,
    );
    await succeed(['znode', 'acl', 'set', '/jail', 'world:anyone:cdrwa'], connectOptions);
    const jailed = { env: { ...connectOptions.env, ZKD_CONNECT: `${cluster.connect}/jail` } };
    const exported = async (): Promise<string> => (await zkd(['config', 'export', '--show-secrets'], jailed)).stdout;
    await succeed(['config', 'apply', '-', '--yes'], { ...jailed, input: 'typed: {a: [1], secret: {pin: "2"}}' });
    await succeed(['config', 'apply', '-', '--yes'], { ...jailed, input: 'typed: {a: [1], secret: {pin: 2}}' });
    expect(await exported()).toMatch(/^typed:\n {2}a:\n {4}- 1\n {2}secret:\n {4}pin: 2$/m);
    await session.delete('/jail/config/typed/a[0]');
    await session.create('/jail/config/typed/a[0]', Buffer.from('3'));
    expect(await exported()).toContain('- "3" # zkd: untyped');
  });

  it('cannot be changed with --version after another client has changed it', async () => {
    await succeed(['config', 'set', 'race/color', 'blue'], connectOptions);
    await succeed(['config', 'set', 'race/color', 'green', '--version', '0'], connectOptions);
    await expectFailure(
      ['config', 'set', 'race/color', 'red', '--version', '0'],
      { exitCode: 4, code: 'conflict', messageParts: ['race/color'] },
      connectOptions,
    );
  });
});

describe('other clients', () => {
  it('write keys that zkd reports, and read the keys that zkd writes', { tags: ['kazoo'] }, async () => {
    await succeed(['config', 'set', 'foreign/zkd.key', 'old'], connectOptions);
    const watch = startZkd(['config', 'watch', 'foreign', '--json'], connectOptions);
    let output = '';
    watch.stdout.on('data', (chunk) => (output += String(chunk)));
    await new Promise<void>((resolve) => watch.stderr.once('data', () => resolve()));
    const [{ container, internalAddress: address } = { container: '', internalAddress: '' }] = cluster.members;
    const kazoo = await openKazoo(cluster.connect, ALICE);
    const zkCli = await openZkCli({ container, address, auth: ALICE });
    const node = (path: string, text: string) => ({
      path,
      data: Buffer.from(text),
      acl: ['world:anyone:cdrwa'],
      mode: 'persistent' as const,
    });
    await kazoo.create([node('/config/foreign/kazoo.key', 'by kazoo')]);
    await zkCli.create([node('/config/foreign/zkcli', ''), node('/config/foreign/zkcli/key', 'by zkCli')]);
    expect((await zkd(['config', 'get', 'foreign.kazoo.key'], connectOptions)).stdout).toBe('by kazoo');
    expect((await zkd(['config', 'get', 'foreign.zkcli.key'], connectOptions)).stdout).toBe('by zkCli');
    // zkd writes to the znode that the other client created.
    await succeed(['config', 'set', 'foreign/kazoo.key', 'by zkd'], connectOptions);
    await succeed(['config', 'set', 'foreign/zkd.key', 'new'], connectOptions);
    for (const client of [kazoo, zkCli]) {
      const read = await client.read(['/config/foreign/kazoo.key', '/config/foreign/zkd/key']);
      expect(read.map(({ data }) => data?.toString())).toEqual(['by zkd', 'new']);
      await client.end();
    }
    const isReported = async (): Promise<true | undefined> => output.includes('"foreign/zkd.key"') || undefined;
    expect(await retryUntil(isReported, { timeoutMs: 60_000, intervalMs: 20 }), output).toBe(true);
    watch.kill('SIGINT');
    await watch;
    const events = output
      .split('\n')
      .filter(Boolean)
      .map((line) => JSON.parse(line) as { readonly type: string; readonly key: string });
    expect(events.map(({ type, key }) => `${type} ${key}`)).toEqual(
      expect.arrayContaining(['created foreign/kazoo.key', 'created foreign/zkcli.key', 'changed foreign/zkd.key']),
    );
  });
});

/** The znode commands on a real ensemble. For how other clients see the znodes, see other-clients.test.ts. */
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { docker, expectFailure, succeed, useEnsembles, type Cluster, type Member } from '../../support/scenario.js';
import { startZkd, zkd, type ZkdOptions } from '../../support/zkd.js';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));
const ensembles = useEnsembles();
let cluster: Cluster;
let folder: string;
/** Options that provide only a connection string, and no reachable engine. */
let connectOptions: Required<Pick<ZkdOptions, 'env'>>;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-znodes-'));
  ({ cluster } = await ensembles.share(3));
  connectOptions = { env: { ZKD_CONNECT: cluster.connect, DOCKER_HOST: 'tcp://127.0.0.1:1' } };
});
afterAll(() => rm(folder, { recursive: true }));

const znode = (...args: string[]) => zkd(['znode', ...args], connectOptions);

describe('data', () => {
  it('is written and read byte for byte', async () => {
    const bytes = randomBytes(100_000);
    const file = join(folder, 'bytes');
    await writeFile(file, bytes);
    expect(await znode('create', '/story/data', '--parents', '--file', file)).toMatchObject({
      exitCode: 0,
      stdout: '/story/data',
    });
    const { stdout } = await execa(process.execPath, [join(ROOT, 'bin/run.js'), 'znode', 'get', '/story/data'], {
      env: connectOptions.env,
      encoding: 'buffer',
      stripFinalNewline: false,
    });
    expect(Buffer.from(stdout).equals(bytes)).toBe(true);
  });

  it('that is not read from stdout does not keep a signal from stopping the command', async () => {
    const file = join(folder, 'long');
    await writeFile(file, Buffer.alloc(900_000));
    await znode('create', '/story/long', '--parents', '--file', file);
    const env = { ...process.env, ...connectOptions.env };
    const child = spawn(process.execPath, [join(ROOT, 'bin/run.js'), 'znode', 'get', '/story/long'], {
      env,
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    await once(child.stdout, 'readable');
    child.kill('SIGTERM');
    expect(await once(child, 'exit')).toEqual([143, null]);
  });
});

describe('a tree', () => {
  it('is exported, removed and imported again', async () => {
    const file = join(folder, 'tree.jsonl');
    for (const path of ['/tree/a/b/c', '/tree/d e/ü']) await znode('create', path, path, '--parents');
    expect(await succeed(['znode', 'export', '/tree', file], connectOptions)).toMatchObject({ nodes: 6 });
    await expectFailure(
      ['znode', 'rm', '/tree', '--recursive'],
      { exitCode: 2, code: 'usage', messageParts: ['requires confirmation'] },
      connectOptions,
    );
    expect(await succeed(['znode', 'rm', '/tree', '--recursive', '--yes'], connectOptions)).toMatchObject({
      removed: 6,
    });
    await expectFailure(
      ['znode', 'stat', '/tree'],
      { exitCode: 3, code: 'not-found', messageParts: ['/tree'] },
      connectOptions,
    );
    expect(await succeed(['znode', 'import', file], connectOptions)).toMatchObject({ created: 6 });
    expect(await znode('diff', `file:${file}`, '/tree')).toMatchObject({ exitCode: 0, stdout: '' });
  });
});

describe('an ephemeral node', () => {
  it('exists as long as the command that created it runs', async () => {
    const holder = startZkd(['znode', 'create', '/held', 'me', '--ephemeral'], connectOptions);
    await new Promise<void>((resolve) => holder.stdout.once('data', () => resolve()));
    expect(await succeed(['znode', 'stat', '/held'], connectOptions)).toMatchObject({ stat: { kind: 'ephemeral' } });
    holder.kill('SIGINT');
    expect((await holder).exitCode).toBe(130);
    expect((await znode('stat', '/held')).exitCode).toBe(3);
  });
});

describe('a watch', () => {
  it('reports changes, including those made while its server was down', async () => {
    const [own, ...others] = cluster.members as [Member, ...Member[]];
    const there = { env: { ...connectOptions.env, ZKD_CONNECT: others.map(({ address }) => address).join() } };
    await znode('create', '/watched', 'one');
    const watcher = startZkd(
      ['znode', 'watch', '/watched', '--json', '--recursive', '--connect', own.address],
      connectOptions,
    );
    let seen = '';
    watcher.stdout.on('data', (chunk: Buffer) => (seen += chunk.toString()));
    let stderr = '';
    watcher.stderr.on('data', (chunk: Buffer) => (stderr += chunk.toString()));
    const waitForText = (readOutput: () => string, part: string) =>
      expect.poll(readOutput, { timeout: 60_000 }).toContain(part);
    await waitForText(() => stderr, 'Watching');
    await znode('set', '/watched', 'two');
    await waitForText(() => seen, '"changed","path":"/watched"');
    await docker('kill', own.container);
    await waitForText(() => stderr, 'The connection was lost');
    expect(await zkd(['znode', 'create', '/watched/meanwhile'], there)).toMatchObject({ exitCode: 0 });
    await docker('start', own.container);
    await waitForText(() => seen, '"/watched/meanwhile"');
    expect(seen.match(/"created"/g)).toHaveLength(1);
    watcher.kill('SIGINT');
    expect((await watcher).exitCode).toBe(130);
  });
});

describe('a wait', () => {
  it('starts while its server is down, and survives the loss of that server', async () => {
    const [own, ...others] = cluster.members as [Member, ...Member[]];
    const there = { env: { ...connectOptions.env, ZKD_CONNECT: others.map(({ address }) => address).join() } };
    await docker('kill', own.container);
    const args = ['znode', 'wait', '/awaited', '--children', '1', '--timeout', '3m', '--connect', own.address];
    const waiter = startZkd(args, connectOptions);
    let stderr = '';
    waiter.stderr.on('data', (chunk: Buffer) => (stderr += chunk.toString()));
    const waitForText = (part: string) => expect.poll(() => stderr, { timeout: 60_000 }).toContain(part);
    await waitForText('Cannot connect');
    await docker('start', own.container);
    await waitForText('does not exist');
    await docker('kill', own.container);
    await waitForText('was lost');
    await succeed(['znode', 'create', '/awaited/child', '--parents'], there);
    await docker('start', own.container);
    expect(await waiter).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('1 child') as string });
  });
});

it('znode get loads neither the engine client nor the table library if it has a connection string', async () => {
  const preload = join(folder, 'loaded.cjs');
  // Each file of the build names its modules in comments.
  const report = `const fs = require('node:fs'), { readFileSync } = fs;
fs.readFileSync = (...args) => {
  const content = readFileSync(...args);
  if (/dist.*\\.js$/.test(args[0])) process.stderr.write(content.match(/^\\/\\/ (node_modules|src)\\/.*/gm)?.join('\\n') ?? '');
  return content;
};`;
  await writeFile(preload, report);
  const loaded = async (...args: string[]) =>
    (
      await execa(process.execPath, ['--require', preload, join(ROOT, 'bin/run.js'), 'znode', ...args], {
        env: connectOptions.env,
      })
    ).stderr;
  expect(await loaded('ls', '/', '--long')).toContain('src/cli/terminal/table.ts');
  const modules = await loaded('get', '/');
  expect(modules).toContain('src/zookeeper/protocol/open-protocol-client.ts');
  expect(modules).not.toContain('src/cli/terminal/table.ts');
  for (const library of ['zookeeper', 'dockerode', 'inquirer', 'execa', 'yaml'])
    expect(modules).not.toContain(`node_modules/${library}/`);
  // oclif has its own, smaller release of this library.
  expect(modules).not.toContain('// node_modules/string-width/');
});

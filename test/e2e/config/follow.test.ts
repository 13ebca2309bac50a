/** Tests files and commands that follow the configuration of a real ensemble, also during faults. */
import { randomBytes } from 'node:crypto';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { openSession, parseConnectString } from '../../../src/zookeeper/index.js';
import {
  docker,
  expectFailure,
  expectJsonFailure,
  succeed,
  type Cluster,
  useEnsembles,
} from '../../support/scenario.js';
import { resultOf, startZkd, zkd, type ZkdOptions } from '../../support/zkd.js';

const ensembles = useEnsembles();
let cluster: Cluster;
let folder: string;
let options: ZkdOptions;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-follow-'));
  ({ cluster } = await ensembles.share());
  options = { env: { ZKD_CONNECT: cluster.connect, ZKD_SESSION_TIMEOUT: '4s', DOCKER_HOST: 'tcp://127.0.0.1:1' } };
});
afterAll(() => rm(folder, { recursive: true }));

const at = (name: string): string => join(folder, name);
const read = (name: string): Promise<string> => readFile(at(name), 'utf8').catch(() => '');
const reads = (name: string, text: string) =>
  expect.poll(() => read(name), { timeout: 60_000, interval: 50 }).toBe(text);

async function apply(yaml: string): Promise<void> {
  await writeFile(at('keys.yaml'), yaml);
  await succeed(['config', 'apply', at('keys.yaml'), '--yes'], options);
}

async function template(name: string, text: string): Promise<string> {
  await writeFile(at(name), text);
  return at(name);
}

describe('a binary value', () => {
  it('of a megabyte passes through a template unchanged, and is rejected as a variable', async () => {
    const value = Buffer.concat([randomBytes(999_000), Buffer.from('\0\r\n"\'{{x}}\n')]);
    await writeFile(at('value'), value);
    await succeed(['config', 'set', 'blob/value', '--file', at('value')], options);
    const file = await template('blob.hbs', '{{get "blob/value"}}');
    expect(await zkd(['config', 'render', file, '--out', at('blob')], options)).toMatchObject({ exitCode: 0 });
    expect((await readFile(at('blob'))).equals(value)).toBe(true);
    const messageParts = ['The value of "blob/value" cannot be used as a variable: it contains null bytes'];
    await expectFailure(
      ['config', 'exec', 'blob', '--', 'true'],
      { exitCode: 2, code: 'usage', messageParts },
      options,
    );
  });

  it('becomes a variable unchanged if it fits', async () => {
    const value = Buffer.concat([
      Buffer.from(randomBytes(100_000).map((byte) => byte || 1)),
      Buffer.from('\r\n"\'$x\n\n'),
    ]);
    await writeFile(at('raw-value'), value);
    await succeed(['config', 'set', 'raw/value', '--file', at('raw-value')], options);
    expect(
      await zkd(['config', 'exec', 'raw', '--', 'sh', '-c', `printf %s "$value" >${at('raw')}`], options),
    ).toMatchObject({ exitCode: 0 });
    expect((await readFile(at('raw'))).equals(value)).toBe(true);
  });
});

it('a template with 28,000 lookups needs less than 128 MB of heap', async () => {
  await apply('long: {key: value}');
  const file = await template('long.hbs', 'key={{get "long/key"}}\n'.repeat(28_000));
  const env = { ...options.env, NODE_OPTIONS: '--max-old-space-size=128' };
  const { exitCode, stdout } = resultOf(await startZkd(['config', 'render', file], { ...options, env }));
  expect(exitCode).toBe(0);
  expect(stdout === 'key=value\n'.repeat(28_000).trimEnd()).toBe(true);
});

describe('a template that never finishes', () => {
  it('fails after --timeout of CPU time, and stops at once on a signal', { tags: ['linux'] }, async () => {
    await apply(`loop:\n${Array.from({ length: 300 }, (_, index) => `  key-${index}: x\n`).join('')}`);
    const file = await template('loop.hbs', `${'{{#each (ls "loop")}}'.repeat(4)}x${'{{/each}}'.repeat(4)}`);
    const timeoutFailure = { exitCode: 2, code: 'usage', messageParts: ['The template takes longer than 4 s'] };
    expectJsonFailure(await zkd(['config', 'render', file, '--timeout', '4s', '--json'], options), timeoutFailure);
    const rendering = startZkd(['config', 'render', file, '--timeout', '4s'], options);
    // This is CPU time in hundredths of a second. Reaching the template takes less than half of it.
    const hasWorked = async (): Promise<number> =>
      Number((await readFile(`/proc/${rendering.pid}/stat`, 'utf8')).split(' ')[13]);
    await expect.poll(hasWorked, { timeout: 60_000, interval: 100 }).toBeGreaterThan(100);
    // The time in which the process does not run, as on a busy machine, does not count.
    rendering.kill('SIGSTOP');
    await sleep(5000);
    const workedBefore = await hasWorked();
    rendering.kill('SIGCONT');
    await expect.poll(hasWorked, { timeout: 60_000, interval: 100 }).toBeGreaterThan(workedBefore + 50);
    rendering.kill('SIGTERM');
    expect(resultOf(await rendering).exitCode).toBe(143);
  });
});

describe('many keys that change at once', () => {
  it.each(['zkd', 'another client'])('cause one reload and one restart when %s changes them', async (who) => {
    const app = who === 'zkd' ? 'own' : 'foreign';
    await succeed(['config', 'set', `${app}/first`, '1'], options);
    const file = await template(`${app}.hbs`, `{{#each (ls "${app}")}}{{value}}{{/each}}`);
    // Longer than a busy machine may pause between two of the changes.
    const settling = ['--settle', '1s'];
    const rendering = startZkd(
      ['config', 'render', file, '--out', at(app), '--watch', ...settling, '--exec', `echo >>${at(`${app}-reloads`)}`],
      options,
    );
    const script = `echo >>${at(`${app}-starts`)}; exec sleep 600`;
    const running = startZkd(['config', 'exec', app, ...settling, '--', 'sh', '-c', script], options);
    await Promise.all([reads(`${app}-reloads`, '\n'), reads(`${app}-starts`, '\n')]);
    const names = Array.from({ length: 300 }, (_, index) => `key-${index}`);
    if (who === 'zkd') await apply(`own:\n  first: 1\n${names.map((name) => `  ${name}: x\n`).join('')}`);
    else {
      const session = await openSession({ servers: parseConnectString(cluster.connect).servers });
      await Promise.all(names.map((name) => session.create(`/config/foreign/${name}`, Buffer.from('x'))));
      await session.close();
    }
    await Promise.all([
      reads(app, `1${'x'.repeat(300)}`),
      reads(`${app}-reloads`, '\n\n'),
      reads(`${app}-starts`, '\n\n'),
    ]);
    for (const child of [rendering, running]) child.kill('SIGTERM');
    expect([resultOf(await rendering).exitCode, resultOf(await running).exitCode]).toEqual([143, 143]);
    expect([await read(`${app}-reloads`), await read(`${app}-starts`)]).toEqual(['\n\n', '\n\n']);
  });
});

describe('a lost ensemble', () => {
  it('changes nothing, and changes made during the outage are applied once', async () => {
    await succeed(['config', 'set', 'lost/value', 'one'], options);
    const file = await template('lost.hbs', '{{get "lost/value"}}\n');
    const log = at('lost-log');
    const rendering = startZkd(
      [
        'config',
        'render',
        file,
        '--out',
        at('lost'),
        '--watch',
        '--exec',
        `cat "$ZKD_RENDERED" >>${at('lost-reloads')}`,
      ],
      options,
    );
    const running = startZkd(
      ['config', 'exec', 'lost', '--', 'sh', '-c', `echo "$value" >>${log}; exec sleep 600`],
      options,
    );
    const outputs = new Map([rendering, running].map((child) => [child, '']));
    for (const child of outputs.keys())
      child.stderr.on('data', (text: Buffer) => outputs.set(child, `${outputs.get(child)}${text.toString()}`));
    await Promise.all([reads('lost-reloads', 'one\n'), reads('lost-log', 'one\n')]);

    await docker('stop', `zkd-${cluster.name}-1`);
    const haveReportedLoss = () => [...outputs.values()].every((text) => text.includes('was lost'));
    await expect.poll(haveReportedLoss, { timeout: 30_000 }).toBe(true);
    expect([await read('lost'), await read('lost-log')]).toEqual(['one\n', 'one\n']);

    // The commands receive no events until all changes are made.
    for (const child of outputs.keys()) child.kill('SIGSTOP');
    await succeed(['cluster', 'start', cluster.name]);
    for (const value of ['two', 'three']) await succeed(['config', 'set', 'lost/value', value], options);
    for (const child of outputs.keys()) child.kill('SIGCONT');
    await Promise.all([reads('lost-reloads', 'one\nthree\n'), reads('lost-log', 'one\nthree\n')]);

    for (const child of outputs.keys()) child.kill('SIGTERM');
    expect([resultOf(await rendering).exitCode, resultOf(await running).exitCode]).toEqual([143, 143]);
    expect(await read('lost')).toBe('three\n');
  });
});

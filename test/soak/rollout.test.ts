/**
 * Tests rollouts under load with the example application, which warms up, has no health check, and exits immediately.
 */
// @module-tag apt
import { fileURLToPath } from 'node:url';
import { beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest';
import { startLoad } from '../support/clients/keep-alive-load.js';
import { freePort } from '../support/free-port.js';
import { useZkdImage } from '../support/machines/zkd-image.js';
import { useBalancedServices } from '../support/scenarios/balanced-services.js';
import { docker, succeed } from '../support/scenario.js';
import { followZkd, startZkd, zkd } from '../support/zkd.js';

const SERVER = fileURLToPath(new URL('../../docs/examples/shop/server.mjs', import.meta.url));
const base = useZkdImage();
const here = useBalancedServices();
const imageOf = (version: number | string): string => `zkdtest/shop-${process.pid}:${version}`;
const rollout = (version: number | string): string[] => ['containers', 'rollout', service, '--image', imageOf(version)];
let service = '';
let port = 0;
let count = 0;

beforeAll(async () => {
  const container = await docker('create', base);
  await docker('cp', SERVER, `${container}:/server.mjs`);
  const programs = {
    0: ['node', '/server.mjs'],
    1: ['node', '/server.mjs'],
    silent: ['node', '-e', "setInterval(() => {}, 1000); process.on('SIGTERM', () => process.exit())"],
    broken: ['node', '/missing'],
  };
  for (const [version, program] of Object.entries(programs))
    await docker(
      'commit',
      '-c',
      `ENTRYPOINT ${JSON.stringify(program)}`,
      '-c',
      `ENV VERSION=${version}`,
      container,
      imageOf(version),
    );
  await docker('rm', container);
  return () => docker('rmi', '--force', ...Object.keys(programs).map(imageOf));
});

beforeEach(async () => {
  count += 1;
  service = `${here.cluster.name}-shop${count}`;
  port = await freePort();
});

async function serve() {
  await succeed(['config', 'set', 'shop/greeting', 'Hello'], here.only);
  followZkd(['containers', 'agent', '--explicit'], here.only);
  followZkd(
    ['config', 'sync', 'shop', '--service', service, '--path', '/tmp/shop.json', '--format', 'json', '--watch'],
    here.only,
  );
  await succeed(
    ['containers', 'run', '--service', service, '--port', '3000', '--replicas', '2', '--wait', imageOf(0)],
    here.only,
  );
  await here.up(service, here.balancerName(), '--publish', String(port), '--check-path', '/');
  await succeed(['containers', 'undrain', `${service}-1`], here.only);
  return startLoad(port);
}

async function expectAll(version: number): Promise<void> {
  const listed = await docker(
    'ps',
    '--all',
    '--filter',
    `label=zkd.service=${service}`,
    '--format',
    '{{.Names}} {{.Image}} {{.State}}',
  );
  expect(listed.split('\n').sort()).toEqual([1, 2].map((number) => `${service}-${number} ${imageOf(version)} running`));
  expect(await (await fetch(`http://127.0.0.1:${port}/`)).text()).toBe(`Hello from version ${version}\n`);
  expect(await zkd(['config', 'status'], here.only)).toMatchObject({ exitCode: 0 });
}

it('no request fails in ten rollouts', async () => {
  const load = await serve();
  const startedAt = Date.now();
  for (let round = 1; round <= 10; round += 1) {
    await succeed(rollout(round % 2), here.only);
    await expectAll(round % 2);
  }
  const { answered, failures } = await load.stop();
  process.stderr.write(`${failures.length} failed and ${answered} answered requests in ${Date.now() - startedAt} ms\n`);
  expect(failures).toEqual([]);
});

it('no request fails in ten rollouts of a variable, while scaling, or in an undo after a kill', async () => {
  const load = await serve();
  const change = (...flags: string[]): string[] => ['containers', 'rollout', service, ...flags];
  const expectVersion = async (version: string, replicas: number): Promise<void> => {
    const ids = (await docker('ps', '--all', '--quiet', '--filter', `label=zkd.service=${service}`)).split('\n');
    const values = await Promise.all(ids.map((id) => docker('exec', id, 'printenv', 'VERSION')));
    expect(values).toEqual(Array.from({ length: replicas }, () => version));
    expect(await (await fetch(`http://127.0.0.1:${port}/`)).text()).toBe(`Hello from version ${version}\n`);
  };
  for (let round = 1; round <= 10; round += 1) {
    await succeed(change('--env', `VERSION=v${round}`), here.only);
    await expectVersion(`v${round}`, 2);
  }
  for (const replicas of [3, 1]) {
    await succeed(change('--replicas', String(replicas)), here.only);
    await expectVersion('v10', replicas);
  }
  await succeed(change('--undo'), here.only);
  await expectVersion('v9', 1);
  await succeed(change('--env', 'VERSION=v10', '--replicas', '2'), here.only);
  for (const [call, ...flags] of [
    [/^DELETE/, '--env', 'VERSION=killed'],
    [/containers\/create/, '--replicas', '3'],
    [/\/stop/, '--replicas', '1'],
  ] as const) {
    expect(await here.endAt(call, change(...flags), 'SIGKILL')).toBe(137);
    await succeed(change('--undo'), here.only);
    await expectVersion('v10', 2);
  }
  expect(await zkd(['config', 'status'], here.only)).toMatchObject({ exitCode: 0 });
  const { answered, failures } = await load.stop();
  process.stderr.write(`${failures.length} failed and ${answered} answered requests\n`);
  expect(failures).toEqual([]);
});

it('a rollout of settings and an undo keep the image whose tag has moved', async () => {
  const tag = imageOf('moving');
  const imageId = () => docker('inspect', '--format', '{{.Image}}', `${service}-1`);
  followZkd(['containers', 'agent', '--explicit'], here.only);
  await docker('tag', imageOf(0), tag);
  onTestFinished(() => docker('rmi', '--force', tag).then(() => undefined));
  const run = ['containers', 'run', '--service', service, '--port', '3000', '--wait', tag];
  await succeed([...run, '--health-cmd', 'true', '--health-interval', '200ms'], here.only);
  const first = await imageId();
  await docker('tag', imageOf(1), tag);
  await succeed(['containers', 'rollout', service, '--env', 'A=1'], here.only);
  expect(await imageId()).toBe(first);
  await succeed(rollout('moving'), here.only);
  expect(await imageId()).not.toBe(first);
  await succeed(['containers', 'rollout', service, '--undo'], here.only);
  expect(await imageId()).toBe(first);
});

it('no request fails if the new image does not work, zkd is killed, or two rollouts run at once', async () => {
  const load = await serve();
  for (const [version, cause] of [
    ['silent', 'fails the health check'],
    ['broken', 'code 1'],
  ] as const) {
    expect(await zkd([...rollout(version), '--timeout', '10s'], here.only)).toMatchObject({
      exitCode: 10,
      stderr: expect.stringContaining(cause) as string,
    });
    await expectAll(0);
  }
  for (const call of [/containers\/create/, /containers\/.*\/start/, /\/stop/, /^DELETE/])
    expect(await here.endAt(call, rollout(1), 'SIGKILL')).toBe(137);
  const both = await Promise.all([1, 2].map(() => startZkd(rollout(1), here.only)));
  expect(both.map(({ stdout }) => stdout.replace(/ \(on .*\)$/, '')).sort()).toEqual([
    `${service}: nothing to do`,
    `${service}: rolled out ${imageOf(1)}`,
  ]);
  await expectAll(1);
  // Return to the previous image in the middle of a replacement.
  await here.endAt(/\/stop/, rollout(0), 'SIGKILL');
  await succeed(rollout(1), here.only);
  await expectAll(1);
  expect((await load.stop()).failures).toEqual([]);
});

/** What zkd has put into a container survives the user's flags, and follows the ensemble. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { UserFolder } from '../../../src/cluster/actions/users/user-folder.js';
import { readInternalAccess } from '../../../src/cluster/index.js';
import { issueUser } from '../../../src/cluster/member/certificates.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { FakeZooKeeper } from '../../fakes/fake-session.js';
import { runCommand, runJson } from '../../support/run-command.js';
import { useQuickTime } from '../../support/run/quick-time.js';
import { createWorld, type World } from '../../support/worlds/ensemble-world.js';
import { startAgent } from '../../support/worlds/registry-agent.js';

useFakeHostPorts();
useQuickTime();

let world: World & { readonly znodes: FakeZooKeeper };
let folder: string;

async function zkd(command: string, line: string): Promise<Record<string, unknown>> {
  const { exitCode, document } = await runJson(command, line.split(' ').filter(Boolean), world);
  expect(exitCode, JSON.stringify(document)).toBe(0);
  return document;
}

const up = (flags: string) => zkd('cluster:up', `zk --yes ${flags}`);
const rollout = (flags: string) => zkd('containers:rollout', `web ${flags}`);
const run = (flags: string) =>
  zkd('containers:run', `--service web --port 80 --connect-env ZK --user-files ${folder} ${flags} web:1`);

beforeEach(async () => {
  world = { ...createWorld(), znodes: new FakeZooKeeper() };
  world.engine.addImage('web:1');
  const startMember = world.engine.onStart;
  world.engine.onStart = async (container) => {
    if (container.name.startsWith('web-')) world.engine.setHealth(container.id, 'healthy');
    else await startMember?.(container);
  };
  await up('--size 1 --secure');
  folder = await mkdtemp(join(tmpdir(), 'zkd-user-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const { connect, readCaCertificate } = await readInternalAccess(world.engine, 'zk');
  await new UserFolder(folder).writeSettings((await readCaCertificate()) ?? '', connect);
  await new UserFolder(folder).writeKey((await issueUser('shop', 86_400_000)).identity, 'own');
  startAgent(world);
  await run('--env A=old --wait');
});

async function expectCurrentAccess(name: string): Promise<void> {
  const { connect, readCaCertificate } = await readInternalAccess(world.engine, 'zk');
  const { id, spec } = world.engine.container(name);
  const read = async (file: string): Promise<string> => String(await world.engine.readFile(id, `/zkd-user/${file}`));
  expect(spec.env).toMatchObject({
    ZOOKEEPER_CONNECT: connect,
    ZK: connect,
    ZKD_CONNECT: connect,
    ZKD_TLS_CA: '/zkd-user/ca.pem',
    ZKD_TLS_KEY: '/zkd-user/user.pem',
  });
  expect(await read('kafka.properties')).toContain(`zookeeper.connect=${connect}\n`);
  expect(await read('ca.pem')).toBe(await readCaCertificate());
  expect(await read('user.pem')).toContain('PRIVATE KEY');
}

it("no flag for the user's own settings removes what zkd has added", async () => {
  await rollout('--unset env --unset env=ZKD_TLS_CA --unset label --unset volume');
  await expectCurrentAccess('web-1');
  expect(await run('')).toMatchObject({ changed: false });
  const mount = await runJson('containers:rollout', ['web', '--volume', 'data:/zkd-user'], world);
  expect(mount.exitCode).toBe(2);
});

it.each([
  ['--size 3', '', '--env A=new'],
  ['--size 3', '--replicas 2', '--env A=new --replicas 2'],
  ['--size 3', '--undo', '--env A=old'],
  ['--rotate-keys', '--env A=new', '--env A=new'],
])('after up %s, rollout %s brings the containers up to date', async (change, flags, settings) => {
  await rollout('--env A=new');
  await up(change);
  expect(await rollout(flags)).toMatchObject({ changed: true });
  await expectCurrentAccess('web-1');
  expect(await run(settings)).toMatchObject({ changed: false });
  expect(await rollout(flags)).toMatchObject({ changed: false });
});

it('a resize is no conflict for containers run, and following it is nothing to undo', async () => {
  await rollout('--env A=new');
  await up('--size 3');
  expect(await run('--env A=new')).toMatchObject({ changed: false });
  await rollout('');
  await rollout('--undo');
  await expectCurrentAccess('web-1');
  expect(world.engine.container('web-1').spec.env).toMatchObject({ A: 'old' });
});

it.each([
  ['--env ZKD_CONNECT=other:1', '--env ZKD_CONNECT overrides'],
  ['--unset env=ZOOKEEPER_CONNECT', 'zkd sets ZOOKEEPER_CONNECT itself'],
  ['--unset env=ZKD_TLS_CA', 'zkd sets ZKD_TLS_CA itself'],
  ['--unset env=ZK', '--unset connect-env=ZK'],
  ['--unset label=zkd.service', 'zkd sets zkd.service itself'],
])('rollout %s warns that it concerns a value of zkd', async (flags, warning) => {
  const { exitCode, stderr } = await runCommand('containers:rollout', ['web', ...flags.split(' ')], world);
  expect([exitCode, stderr]).toEqual([0, expect.stringContaining(warning)]);
});

it("removing an override restores zkd's value, without a warning", async () => {
  await rollout('--env ZKD_TLS_CA=/other');
  const { stderr } = await runCommand('containers:rollout', ['web', '--unset', 'env=ZKD_TLS_CA'], world);
  expect(stderr).not.toContain('ZKD_TLS_CA');
  await expectCurrentAccess('web-1');
});

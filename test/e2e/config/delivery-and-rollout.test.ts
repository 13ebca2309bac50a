/** `config sync --service` and `containers rollout` on the same real containers. */
import { beforeEach, expect, it } from 'vitest';
import { docker } from '../../support/scenario.js';
import { APP_IMAGE, BLOCK, FILE, PROGRAM, useReloadingReplicas } from '../../support/scenarios/reloading-replicas.js';
import { resultOf } from '../../support/zkd.js';

const app = useReloadingReplicas();

/** A new container becomes healthy when it has this file. */
const READY = '/tmp/ready';
const WAITS_FOR_READY = [
  '--health-cmd',
  `test -e ${READY}`,
  '--health-interval',
  '200ms',
  '--health-start-period',
  '1h',
];

let name: string;
beforeEach(async () => {
  name = app.nameOf(1);
  const flags = ['--service', app.service, '--port', '80', '--label', 'team=shop', '--wait'];
  await expectSuccess(app.start('containers', 'run', ...flags, APP_IMAGE, '--', ...PROGRAM));
  await app.succeed(...app.syncArgs());
  await app.setColor('red');
});

async function expectSuccess(...commands: ReturnType<typeof app.start>[]): Promise<void> {
  for (const { child } of commands) expect(resultOf(await child)).toMatchObject({ exitCode: 0 });
}

it('a rollout waits for a delivery, and passes the new file on', async () => {
  const delivery = app.start(...app.syncArgs(...BLOCK));
  await app.waitForFile(name, '/tmp/begun');
  const rollout = app.start('containers', 'rollout', app.service, '--env', 'VERSION=2');
  await rollout.waitForOutput('Waiting for another');
  await app.touch(name, '/tmp/go');
  await expectSuccess(delivery, rollout);
  expect(await app.colorOf(name)).toBe('red');
});

it('a delivery blocks neither that of another file nor a removal', async () => {
  const delivery = app.start(...app.syncArgs(...BLOCK));
  await app.waitForFile(name, '/tmp/begun');
  await app.succeed('config', 'sync', app.service, '--service', app.service, '--path', '/tmp/other.env');
  await app.succeed('containers', 'rm', app.service, '--force');
  await expectSuccess(delivery);
  await delivery.waitForOutput(`${name} is skipped`);
});

it('a delivery waits for a rollout, whose new containers a watcher of the same file still serves', async () => {
  const added = app.nameOf(2);
  await app.start(...app.syncArgs('--watch')).waitForOutput('delivered');
  const rollout = app.start('containers', 'rollout', app.service, '--replicas', '2', ...WAITS_FOR_READY);
  await app.waitForFile(`${name}.next`, FILE);
  const delivery = app.start(...app.syncArgs('--exec', 'touch /tmp/notified'));
  await delivery.waitForOutput('Waiting for a rollout');
  await app.touch(`${name}.next`, READY);
  await app.waitForFile(added, FILE);
  await app.touch(added, READY);
  await expectSuccess(rollout, delivery);
  for (const replica of [name, added]) await app.waitForFile(replica, '/tmp/notified');
});

it("a rollout does not stop a container if the agent's filter excludes the labels of its replacement", async () => {
  const inspect = () => docker('inspect', '--format', '{{.Id}} {{.State.StartedAt}} {{.State.Status}}', name);
  const before = await inspect();
  const result = await app.run('containers', 'rollout', app.service, '--unset', 'label=team', '--order', 'stop-first');
  expect(result).toMatchObject({ exitCode: 7, stderr: expect.stringContaining('was not stopped') as string });
  expect([await inspect(), await app.stateOf(`${name}.next`)]).toEqual([before, undefined]);
});

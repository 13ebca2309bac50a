/** New containers get the proxies of docker's configuration, which are no setting of the service. */
import { beforeEach, expect, it } from 'vitest';
import { useQuickTime } from '../../../support/run/quick-time.js';
import { startAgent } from '../../../support/worlds/registry-agent.js';
import { createRegistryWorld, type RegistryWorld } from '../../../support/worlds/registry-world.js';

useQuickTime();

const PASSWORD = 'tr0ub4dor';
const OLD = `http://ann:${PASSWORD}@old.example:3128`;
const NEW = 'http://new.example:3128';
const RUN = '--service web --port 80 --network app --wait';

let world: RegistryWorld;

function configure(url: string | undefined): void {
  world.engine.proxies = { variables: url === undefined ? {} : { HTTP_PROXY: url, http_proxy: url } };
}

beforeEach(async () => {
  world = await createRegistryWorld();
  world.engine.addImage('api:1', { env: { VERSION: '1' } });
  world.engine.addImage('api:2', {});
  world.engine.onStart = async (container) => world.engine.setHealth(container.id, 'healthy');
  startAgent(world);
  configure(OLD);
});

/** Runs a command that must print no password, and returns its result. */
async function zkd(command: string, line: string, exitCode = 0) {
  const result = await world.json(command, line.split(' '));
  expect(result.exitCode, JSON.stringify(result)).toBe(exitCode);
  expect(JSON.stringify(result)).not.toContain(PASSWORD);
  return result;
}

function proxiesOf(name: string): (string | undefined)[] {
  const { env = {} } = world.engine.container(name).spec;
  return [env['HTTP_PROXY'], env['http_proxy']];
}

it('every replica gets them, and no label has their values', async () => {
  await zkd('run', `${RUN} --replicas 2 api:1`);
  expect([proxiesOf('web-1'), proxiesOf('web-2')].flat()).toEqual([OLD, OLD, OLD, OLD]);
  expect(JSON.stringify(world.engine.container('web-1').spec.labels)).not.toContain('example');
});

it.each([NEW, undefined])('a change to %s replaces no container', async (url) => {
  await zkd('run', `${RUN} api:1`);
  configure(url);
  expect(await zkd('run', `${RUN} api:1`)).toMatchObject({ document: { changed: false } });
  expect(await zkd('rollout', 'web')).toMatchObject({ document: { changed: false } });
  expect(proxiesOf('web-1')).toEqual([OLD, OLD]);
});

it.each([NEW, undefined])('a rollout passes the current ones (%s), and does not make them a setting', async (url) => {
  await zkd('run', `${RUN} api:1`);
  configure(url);
  await zkd('rollout', 'web --env MODE=live');
  expect(proxiesOf('web-1')).toEqual([url, url]);
  expect(await zkd('run', `${RUN} --env MODE=live api:1`)).toMatchObject({ document: { changed: false } });
});

it('an added replica and an undo get the current ones', async () => {
  await zkd('run', `${RUN} api:1`);
  await zkd('rollout', 'web --image api:2');
  configure(NEW);
  await zkd('rollout', 'web --replicas 2');
  expect([proxiesOf('web-1'), proxiesOf('web-2')].flat()).toEqual([OLD, OLD, NEW, NEW]);
  await zkd('rollout', 'web --undo');
  expect(proxiesOf('web-1')).toEqual([NEW, NEW]);
});

it('--env wins until it is unset, also with an empty value', async () => {
  await zkd('run', `${RUN} --env HTTP_PROXY= api:1`);
  expect(proxiesOf('web-1')).toEqual(['', OLD]);
  await zkd('rollout', 'web --image api:2 --env http_proxy=own');
  await zkd('rollout', 'web --image api:1');
  expect(proxiesOf('web-1')).toEqual(['', 'own']);
  await zkd('rollout', 'web --unset env=HTTP_PROXY');
  expect(proxiesOf('web-1')).toEqual([OLD, 'own']);
});

it('--env also wins if a committed image has the label of the proxies', async () => {
  world.engine.addImage('api:3', { labels: { 'zkd.run.proxies': 'HTTP_PROXY,http_proxy' } });
  configure(undefined);
  await zkd('run', `${RUN} --env HTTP_PROXY=own api:3`);
  await zkd('rollout', 'web --image api:2');
  expect(proxiesOf('web-1')).toEqual(['own', undefined]);
});

it('the advice for other settings does not mention them', async () => {
  await zkd('run', `${RUN} api:1`);
  const conflict = JSON.stringify(await zkd('run', `${RUN} --env MODE=live api:1`, 4));
  expect(conflict).toContain('--env MODE');
  expect(conflict).not.toMatch(/proxy/i);
});

it.each([OLD, `ann:${PASSWORD}@old.example:3128`])('a quoted log hides the password of %s', async (url) => {
  configure(url);
  world.engine.onStart = async ({ id }) => {
    world.engine.log(id, `The proxy has rejected ${PASSWORD}`);
    world.engine.exit(id, 1);
  };
  expect(JSON.stringify(await zkd('run', `${RUN} api:1`, 10))).toContain('The proxy has rejected');
});

it('an unreadable configuration gives one warning, and the containers start as with docker', async () => {
  world.engine.proxies = { variables: {}, problem: 'Cannot read it' };
  const { stderr } = await zkd('run', `${RUN} --replicas 2 api:1`);
  expect(stderr.match(/Cannot read it/g)).toHaveLength(1);
});

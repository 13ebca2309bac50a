/** The files of real containers: how `config sync` writes them, and which of them a rollout passes on. */
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { docker } from '../../support/scenario.js';
import { APP_IMAGE, PROGRAM, useReloadingReplicas } from '../../support/scenarios/reloading-replicas.js';
import { resultOf } from '../../support/zkd.js';

const app = useReloadingReplicas();

let name: string;
const shell = (script: string): Promise<string> => docker('exec', '--user', '0', name, 'sh', '-c', script);
const volumeOf = (): Promise<string> => docker('inspect', '--format', '{{range .Mounts}}{{.Name}}{{end}}', name);

beforeEach(async () => {
  name = app.nameOf(1);
  const image = `zkdtest/${app.service}`;
  const seed = 'mkdir -p /seed/sub && echo a >/seed/sub/a && ln -s sub/a /seed/link && ln /seed/sub/a /seed/hard';
  await docker('run', '--name', `${name}-seed`, '--user', '0', APP_IMAGE, 'sh', '-c', seed);
  await docker('commit', '-c', 'VOLUME /seed', `${name}-seed`, image);
  await docker('rm', `${name}-seed`);
  onTestFinished(() => docker('rmi', '--force', image).then(() => undefined));
  const flags = ['--service', app.service, '--port', '80', '--label', 'team=shop', '--wait'];
  const { child } = app.start('containers', 'run', ...flags, image, '--', ...PROGRAM);
  expect(resultOf(await child)).toMatchObject({ exitCode: 0 });
});

it('a rollout passes a volume on only if it has data, and rm --volumes still removes it', async () => {
  const unused = await volumeOf();
  await app.succeed('containers', 'rollout', app.service, '--env', 'A=1', '--order', 'start-first');
  await docker('volume', 'rm', unused);
  const used = await volumeOf();
  await shell('echo precious >/seed/orders && touch -d 2001-01-01 /seed/orders');
  await app.succeed('containers', 'rollout', app.service, '--env', 'A=2');
  expect(await shell('cat /seed/orders')).toBe('precious');
  await app.succeed('containers', 'rm', app.service, '--force', '--volumes');
  expect(await docker('volume', 'ls', '--quiet')).not.toContain(used);
});

it('a repeated delivery never shows a running program a partial file', async () => {
  const path = '/tmp/large.json';
  await app.succeed('config', 'set', `${app.service}/padding`, 'x'.repeat(100_000));
  await app.succeed('config', 'sync', app.service, '--service', app.service, '--path', path);
  const reading = shell(`until [ -e /tmp/done ]; do [ -s ${path} ] || echo partial; done`);
  for (const color of ['red', 'green', 'white']) {
    await app.setColor(color);
    await app.succeed('config', 'sync', '--service', app.service);
  }
  await shell('touch /tmp/done');
  expect(await reading).toBe('');
  expect(JSON.parse(await shell(`cat ${path}`))).toMatchObject({ color: 'white' });
  await app.succeed('containers', 'rm', app.service, '--force', '--volumes');
});

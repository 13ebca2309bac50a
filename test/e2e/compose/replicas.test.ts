import { execa } from 'execa';
import { describe, expect, it } from 'vitest';
import { docker, useEnsembles } from '../../support/scenario.js';
import { HAPROXY } from '../../support/scenarios/balanced-services.js';
import { createShop } from '../../support/scenarios/compose-replicas.js';
import { freePort } from '../../support/free-port.js';

const ensembles = useEnsembles();

describe('a registered service of a compose project', () => {
  it('is replaced, scaled and resumed without a failed request, and survives a bad image', async () => {
    const shop = await createShop(ensembles);
    const { project } = shop;
    const extras = {
      secrets: ['token'],
      post_start: [{ command: ['touch', '/tmp/hooked'] }],
      pre_stop: [
        {
          command: ['sh', '-c', 'touch "$$PREFIX$$VERSION"'],
          working_dir: '/log',
          user: 'root',
          environment: { PREFIX: 'stopped-' },
        },
      ],
      volumes: ['./log:/log'],
    };
    await shop.write('v1', 2, extras);
    await shop.up();
    const load = shop.startLoad();

    await shop.write('v2', 2, extras);
    expect(await shop.killUp((change) => change.endsWith('/start'))).toBe(true);
    await shop.up();
    await shop.expectConverged('v2', 2);
    const ids = await shop.listIds();
    for (const id of ids)
      expect(await docker('exec', id, 'cat', '/run/secrets/token', '/tmp/hooked')).toBe('the-token');
    expect(await docker('exec', ids[0] ?? '', 'ls', '/log')).toContain('stopped-v1');
    await execa('docker', ['compose', 'up', '--detach'], { cwd: project.folder, env: { ...project.env, ...shop.env } });
    expect(await shop.listIds()).toEqual(ids);

    await shop.write('broken', 1, extras);
    const crashed = await shop.tryUp();
    expect(crashed.exitCode, crashed.stderr).toBe(10);
    expect(crashed.stderr).toContain('| starting broken');
    await shop.write('v3', 2, { ...extras, entrypoint: ['/missing'] });
    expect(await shop.tryUp()).toMatchObject({ exitCode: 10 });
    await shop.write('v3', 2, { ...extras, healthcheck: { test: ['CMD', 'false'], interval: '1s', retries: 1000 } });
    const neverReady = await shop.tryUp('--timeout', '6s');
    expect(neverReady.exitCode, neverReady.stderr).toBe(10);
    expect(await shop.listIds()).toEqual(ids);

    await shop.write('v2', 3, extras);
    await shop.up();
    await shop.expectConverged('v2', 3);
    await shop.write('v2', 1, extras);
    await shop.up();
    await shop.expectConverged('v2', 1);
    expect(ids).toContain((await shop.listIds())[0]);
    const { answered, failures } = await load.stop();
    expect(failures).toEqual([]);
    expect(answered).toBeGreaterThan(100);

    const pointer = `zkd compose up -p ${project.name} -f ${project.folder}/compose.yaml`;
    const rollout = await shop.zkd('containers', 'rollout', 'api', '--docker', '.');
    expect(rollout.stderr).toContain(pointer);
    const removal = await shop.zkd('containers', 'rm', 'api', '--force', '--docker', '.');
    expect(removal.stderr).toContain(`${pointer} --remove-orphans`);
    expect(await shop.zkd('containers', 'restart', 'api', '--docker', '.')).toMatchObject({ exitCode: 0 });
  }, 300_000);

  it('is recreated if it has a fixed port or data, unless its volume would hide new files', async () => {
    const shop = await createShop(ensembles);
    const build = (text: string): Promise<string> =>
      shop.project.buildImage(
        '1',
        `FROM ${HAPROXY}\nUSER root\nRUN mkdir /app && echo ${text} >/app/code\nVOLUME /app`,
      );
    const run = async (script: string): Promise<string> =>
      docker('exec', ...(await shop.listIds()), 'sh', '-c', script);
    const image = await build('one');
    const ports = [`127.0.0.1:${await freePort()}:8000`];
    await shop.write('v1', 1, { image, ports });
    await shop.up();

    await build('two');
    expect(await shop.up('--dry-run')).toMatch(/fixed port[^]*interrupted|interrupted[^]*fixed port/);
    await shop.up();
    expect(await run('cat /app/code')).toBe('two');

    await run('echo kept >/app/data');
    await shop.write('v2', 1, { image });
    expect(await shop.killUp((change) => change.endsWith('/stop'))).toBe(true);
    await shop.up();
    await shop.expectConverged('v2', 1);
    expect(await run('cat /app/data')).toBe('kept');

    const ids = await shop.listIds();
    await build('three');
    const refused = await shop.tryUp();
    expect(refused.exitCode, refused.stderr).toBe(12);
    expect(refused.stderr).toContain('/app/code');
    expect(await shop.listIds()).toEqual(ids);
  }, 300_000);
});

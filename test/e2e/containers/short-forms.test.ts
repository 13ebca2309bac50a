/** The short command lines of `containers` that users know from docker, on a real engine. */
import { expect, it } from 'vitest';
import { removeContainers } from '../../support/app-containers.js';
import { docker, succeed, useEnsembles } from '../../support/scenario.js';
import { HAPROXY } from '../../support/scenarios/balanced-services.js';
import { zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
const PROGRAM = ['sh', '-c', 'trap exit TERM USR1; sleep 600 & wait'];

it('two services start with little more than an image, are listed with --all, and are removed together', async () => {
  const { cluster } = await ensembles.share();
  const shop = `${cluster.name}-shop`;
  const blog = `${cluster.name}-blog`;
  const options = { env: { ZKD_CLUSTER: cluster.name } };
  ensembles.defer(async () => {
    await removeContainers(shop);
    await removeContainers(blog);
    await docker('rmi', `${shop}:1`);
  });
  await docker('create', '--name', `${shop}-base`, HAPROXY);
  await docker('commit', '--change', 'EXPOSE 8080 53/udp', `${shop}-base`, `${shop}:1`);
  await docker('rm', '--volumes', `${shop}-base`);

  const started = await zkd(['containers', 'run', `${shop}:1`, ...PROGRAM], options);
  expect(started).toMatchObject({
    exitCode: 0,
    stderr: expect.stringContaining('Started an agent for ensemble') as string,
  });
  await succeed(['containers', 'agent', '--once', '--filter', `name=${shop}`], options);
  expect(await zkd(['containers', 'run', '--name', blog, '-p', '81', HAPROXY, ...PROGRAM], options)).toMatchObject({
    exitCode: 0,
  });

  const { stdout } = await zkd(['containers', 'ls', '--all'], options);
  expect(stdout).toMatch(new RegExp(`^${shop} .*:8080 +${shop}-1 `, 'm'));
  expect(stdout).toMatch(new RegExp(`^${blog} +- +- +${blog} .* not registered: `, 'm'));

  expect(await zkd(['containers', 'rm', '-f', shop, `${blog}-typo`], options)).toMatchObject({ exitCode: 3 });
  expect(await succeed(['containers', 'rm', '-f', '--volumes', shop, blog], options)).toMatchObject({
    services: [{ containers: [`${shop}-1`] }, { containers: [blog] }],
  });
  expect(await docker('ps', '--all', '--quiet', '--filter', `name=^${shop}`, '--filter', `name=^${blog}`)).toBe('');
});

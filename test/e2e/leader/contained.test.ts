/** `leader run --container` inside a container, so that killing that container also kills the watchdog. */
// @module-tag bridge
// @module-tag portable-node
import { expect, it } from 'vitest';
import { docker, IMAGE, useEnsembles } from '../../support/scenario.js';
import { startZkdContainer } from '../../support/machines/zkd-container.js';
import { zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
const inspect = (container: string, field: string): Promise<string> =>
  docker('inspect', '--format', `{{.State.${field}}}`, container);

it('a container that a killed zkd has left running is stopped by the restarted zkd, and by the next leader', async () => {
  const { name, network } = (await ensembles.share(3)).cluster;
  const first = `${name}-first`;
  const second = `${name}-second`;
  ensembles.defer(() => docker('rm', '--force', '--volumes', first, second));
  await docker('create', '--name', first, '--entrypoint', 'sleep', IMAGE, '300');
  await docker('create', '--name', second, '--entrypoint', 'true', IMAGE);
  const job = await startZkdContainer(ensembles, '--network', network);
  const lead = ['leader', 'run', `/${name}`, '--cluster', name, '--session-timeout', '6s', '--once', '--container'];
  const leadAndDie = async (): Promise<string> => {
    const before = await inspect(first, 'StartedAt');
    const running = job.zkd(...lead, first);
    await expect.poll(() => inspect(first, 'StartedAt'), { timeout: 60_000 }).not.toBe(before);
    await docker('kill', job.name);
    expect(await inspect(first, 'Running')).toBe('true');
    return (await running).stderr;
  };
  expect(await leadAndDie()).toContain('Warning: zkd runs in a container');
  await docker('start', job.name);
  expect(await leadAndDie()).toContain(`Killing container "${first}"`);

  expect(await zkd([...lead, second])).toMatchObject({ exitCode: 0 });
  expect(await inspect(first, 'Running')).toBe('false');
  expect(Date.parse(await inspect(first, 'FinishedAt'))).toBeLessThan(Date.parse(await inspect(second, 'StartedAt')));
});

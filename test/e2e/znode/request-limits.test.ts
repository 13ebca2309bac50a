/** Commands that write, on servers whose `jute.maxbuffer` is below or above its default. */
import { beforeAll, describe, expect, it } from 'vitest';
import { isSoak } from '../../support/run/long-forms.js';
import { failureOf, IMAGE, run, succeed, up, useEnsembles, WITHOUT_SYNC } from '../../support/scenario.js';
import { zkd, type ZkdOptions } from '../../support/zkd.js';

const ensembles = useEnsembles();

const yamlOf = (app: string, count: number, bytes: number): string =>
  `${app}:\n${Array.from({ length: count }, (_, index) => `  k${index}: ${'v'.repeat(bytes)}\n`).join('')}`;

describe.each(isSoak ? [50_000, 2_000_000] : [50_000])('servers with a request limit of %i bytes', (limit) => {
  let optionsWith: (input?: string) => ZkdOptions;
  beforeAll(async () => {
    const settings = ['--set', `jute.maxbuffer=${limit}`, ...WITHOUT_SYNC];
    const { cluster } = await up(
      ensembles.name(),
      '--size',
      '1',
      '--image',
      IMAGE,
      '--client-port',
      'auto',
      ...settings,
    );
    optionsWith = (input = '') => ({ env: { ZKD_CONNECT: cluster.connect, ZKD_TIMEOUT: '60s' }, input });
    return () => ensembles.removeAll();
  });

  it.each([
    ['znode create /a -', 'znode get /a'],
    ['znode set /b - --create', 'znode get /b'],
    ['config set app/key -', 'config get app/key'],
  ])('store data below the limit from "%s", and larger data is rejected with the cause', async (write, read) => {
    expect(failureOf(await run(write.split(' '), optionsWith('x'.repeat(1.1 * limit))))).toMatchObject({
      exitCode: 2,
      details: { reason: 'too-large' },
      suggestions: expect.arrayContaining([expect.stringContaining('jute.maxbuffer')]) as string[],
    });
    await succeed(write.split(' '), optionsWith('x'.repeat(0.9 * limit)));
    expect((await zkd(read.split(' '), optionsWith())).stdout).toHaveLength(0.9 * limit);
  });

  it('receive a configuration and a tree in requests below the limit', async () => {
    const file = optionsWith(yamlOf('shop', 30, limit / 10));
    await succeed(['config', 'apply', '-', '--yes'], file);
    expect(await succeed(['config', 'diff', '-'], file)).toEqual({ different: [] });
    await succeed(['znode', 'cp', '/config', '/copy'], optionsWith());
    await succeed(['znode', 'diff', '/config', '/copy'], optionsWith());
    await succeed(['znode', 'rm', '/copy', '--recursive', '--yes'], optionsWith());
  });

  it('receive no part of a change whose list of names exceeds the limit', async () => {
    const app = 'a'.repeat(1000);
    const { message } = failureOf(
      await run(['config', 'apply', '-', '--yes'], optionsWith(yamlOf(app, limit / 1000, 1))),
    );
    expect(message).toContain('too many to change at once');
    expect(await zkd(['znode', 'stat', `/config/${app}`], optionsWith())).toMatchObject({ exitCode: 3 });
  });
});

/** Rollouts of the only writer of a volume, with kills at every step. */
import { expect, it, onTestFinished } from 'vitest';
import { useBalancedServices } from '../support/scenarios/balanced-services.js';
import { docker, succeed } from '../support/scenario.js';
import { removeVolumes } from '../support/volumes.js';
import { followZkd, zkd } from '../support/zkd.js';

const BASE = 'zkd/haproxy:2.6';
/** Holds a lock in the volume while it runs, and leaves a file there if another container has it. */
const PROGRAM = `trap 'sleep 1; rmdir /data/lock; exit 0' TERM USR1
mkdir /data/lock || touch /data/overlap
if [ "$VERSION" = broken ]; then rmdir /data/lock; exit 1; fi
while sleep 0.1; do :; done`;

const here = useBalancedServices();

it('two containers never run on one volume, even if the new one fails or zkd is killed', async () => {
  const service = `${here.cluster.name}-db`;
  const name = `${service}-1`;
  const imageOf = (version: string): string => `zkdtest/db-${process.pid}:${version}`;
  const rollout = (version: string): string[] => ['containers', 'rollout', service, '--image', imageOf(version)];
  const versions = ['a', 'b', 'broken'];
  const base = await docker('create', BASE);
  for (const version of versions)
    await docker(
      'commit',
      '-c',
      `ENV VERSION=${version}`,
      '-c',
      'USER root',
      '-c',
      `CMD ${JSON.stringify(['sh', '-c', PROGRAM])}`,
      base,
      imageOf(version),
    );
  await docker('rm', '--volumes', base);
  const list = (format: string) =>
    docker('ps', '--all', '--filter', `label=zkd.service=${service}`, '--format', format);
  onTestFinished(async () => {
    for (const id of (await list('{{.ID}}')).split('\n').filter(Boolean)) await docker('rm', '--force', id);
    await removeVolumes(service);
    await docker('rmi', '--force', ...versions.map(imageOf));
  });
  const expectServing = async (version: string): Promise<void> => {
    expect(await list('{{.Names}} {{.Image}} {{.State}}')).toBe(`${name} ${imageOf(version)} running`);
    expect(await docker('exec', name, 'ls', '/data')).toBe('lock');
    await succeed(['containers', 'resolve', service], here.only);
  };
  followZkd(['containers', 'agent', '--explicit'], here.only);
  const settings = ['--service', service, '--port', '5432', '--volume', `${service}:/data`, '--wait'];
  await succeed(['containers', 'run', ...settings, imageOf('a')], here.only);

  let current = 'a';
  let other = 'b';
  for (const call of [/containers\/create/, /\/stop/, /containers\/.*\/start/, /^DELETE/]) {
    expect(await here.endAt(call, rollout('broken'), 'SIGKILL')).toBe(137);
    expect(await zkd(rollout('broken'), here.only)).toMatchObject({ exitCode: 10 });
    await expectServing(current);
    expect(await here.endAt(call, rollout(other), 'SIGKILL')).toBe(137);
    await succeed(rollout(other), here.only);
    await expectServing(other);
    const previous = current;
    current = other;
    other = previous;
  }
});

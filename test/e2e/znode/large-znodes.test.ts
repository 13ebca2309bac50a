/** Reading many large znodes does not harm the server. */
import { expect, it, onTestFinished } from 'vitest';
import { openSession, parseConnectString } from '../../../src/zookeeper/index.js';
import { isSoak } from '../../support/run/long-forms.js';
import { openSlowLink } from '../../support/slow-link.js';
import { docker, IMAGE, up, useEnsembles, WITHOUT_SYNC } from '../../support/scenario.js';
import { zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();

it('a server with the default heap survives a walk through small znodes followed by large ones', async () => {
  const name = ensembles.name();
  const { cluster } = await up(name, '--size', '1', '--image', IMAGE, '--client-port', 'auto', ...WITHOUT_SYNC);
  const session = await openSession({ servers: parseConnectString(cluster.connect).servers, timeoutMs: 60_000 });
  for (const path of ['/t', '/t/app']) await session.create(path, Buffer.alloc(0));
  await Promise.all(Array.from({ length: 2000 }, (_, index) => session.create(`/t/app/a${index}`, Buffer.from('x'))));
  for (let index = 0; index < 64; index += 1) await session.create(`/t/app/b${index}`, Buffer.alloc(900_000, 'y'));
  await session.close();
  const soakCommands = isSoak ? ['config ls --root /t', 'containers ls --root /t'] : [];
  for (const command of ['znode find /t --data nothing', ...soakCommands]) {
    const { exitCode, stderr } = await zkd([...command.split(' '), '--cluster', name, '--timeout', '60s']);
    expect(exitCode, `${command}: ${stderr}`).toBe(0);
  }
  const link = await openSlowLink(parseConnectString(cluster.connect).servers[0], 50);
  onTestFinished(() => link.close());
  const distant = await zkd([
    'znode',
    'find',
    '/t',
    '--data',
    '^y',
    '--connect',
    `127.0.0.1:${link.port}`,
    '--timeout',
    '60s',
  ]);
  expect([distant.exitCode, distant.stdout.trim().split('\n').length], distant.stderr).toEqual([0, 64]);
  expect(await docker('logs', `zkd-${name}-1`)).not.toContain('OutOfMemoryError');
});

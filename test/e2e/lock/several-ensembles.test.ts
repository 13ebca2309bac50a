/** Connection strings whose servers are, or only seem to be, several ensembles. */
import { once } from 'node:events';
import { expect, it } from 'vitest';
import { queryServer, parseConnectString } from '../../../src/zookeeper/index.js';
import { useEnsembles } from '../../support/scenario.js';
import { startZkd, zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
const lock = (...servers: string[]): string[] => [
  'lock',
  'run',
  '/job',
  '--connect',
  servers.join(),
  '--',
  'echo',
  'ran',
];

it('a lock is refused if the servers do not share their znodes', async () => {
  const connects = [await ensembles.share(1), await ensembles.share(3)].map(({ cluster }) => cluster.connect);
  // While the contender is in the queue, every server has time to respond, even on a busy machine.
  const holders = connects.map((connect) => startZkd(['lock', 'hold', '/job', '--connect', connect]));
  await Promise.all(holders.map(({ stdout }) => once(stdout, 'data')));
  const contender = startZkd(lock(...connects));
  await once(contender.stderr, 'data');
  const { servers } = parseConnectString(connects.join());
  await Promise.all(servers.map((server) => queryServer(server, 'srvr', { timeoutMs: 10_000 })));
  for (const holder of holders) holder.kill('SIGTERM');
  const { exitCode, stdout, stderr } = await contender;
  expect([exitCode, stdout]).toEqual([12, '']);
  expect(stderr).toContain('are not one ensemble');
});

it('a lock is granted if one server is listed under two names', async () => {
  const { connect } = (await ensembles.share(1)).cluster;
  const result = await zkd(lock(connect, connect.replace('127.0.0.1', 'localhost')));
  expect(result).toMatchObject({ exitCode: 0, stdout: 'ran', stderr: '' });
});

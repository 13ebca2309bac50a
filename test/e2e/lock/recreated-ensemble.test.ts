/** Commands that wait while their ensemble is removed with its data, and created again at the same address. */
import { it } from 'vitest';
import { openSession, parseConnectString } from '../../../src/zookeeper/index.js';
import { freePort } from '../../support/free-port.js';
import { IMAGE, succeed, up, useEnsembles } from '../../support/scenario.js';
import { followZkd } from '../../support/zkd.js';

const ensembles = useEnsembles();

it('a lock waiter, a standby leader and a watch report the outage, and continue with the new ensemble', async () => {
  const name = ensembles.name();
  const flags = ['--size', '1', '--image', IMAGE, '--tick-time', '500ms', '--client-port', String(await freePort())];
  const { connect } = (await up(name, ...flags)).cluster;
  const holder = await openSession({ servers: parseConnectString(connect).servers });
  const none = Buffer.alloc(0);
  for (const kind of ['lock', 'latch']) {
    await holder.create(`/${kind}`, none);
    await holder.create(`/${kind}/_c_${crypto.randomUUID()}-${kind}-`, none, { mode: 'persistent-sequential' });
  }
  // These writes ensure that the new server's zxid is lower than the one that the waiters have seen.
  await Promise.all(Array.from({ length: 200 }, () => holder.set('/', none)));
  await holder.close();
  const connectOptions = { env: { ZKD_CONNECT: connect, ZKD_SESSION_TIMEOUT: '4s' } };
  const waiters = [
    followZkd(['lock', 'run', '/lock', '--', 'echo', 'RUNS'], connectOptions),
    followZkd(['leader', 'run', '/latch', '--once', '--', 'echo', 'RUNS'], connectOptions),
  ];
  const watch = followZkd(['config', 'watch'], connectOptions);
  await Promise.all([watch.waitForOutput('Watching'), ...waiters.map((waiter) => waiter.waitForOutput('Waiting'))]);

  await succeed(['cluster', 'down', name, '--volumes']);
  for (const command of [watch, ...waiters]) await command.waitForOutput(`${connect} refuses connections`);
  await up(name, ...flags);
  await succeed(['config', 'set', 'app/key', 'new'], connectOptions);
  await Promise.all([watch.waitForOutput('app/key'), ...waiters.map((waiter) => waiter.waitForOutput('RUNS'))]);
});

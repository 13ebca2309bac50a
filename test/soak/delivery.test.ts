/** Delivers configuration during faults. More tests are in test/e2e/config/delivery.test.ts. */
import { expect, it } from 'vitest';
import { openSession, parseConnectString } from '../../src/zookeeper/index.js';
import { at, useBalancedServices } from '../support/scenarios/balanced-services.js';
import { createDeliveryHelpers, BLOCKING_COMMAND, unblockCommand } from '../support/scenarios/deliveries.js';
import { httpServerImage } from '../support/http-server.js';
import { docker } from '../support/scenario.js';

const services = useBalancedServices();
const { awaitFile, containerName, deliver, deliverIn, fileIn, set, startShell } = createDeliveryHelpers(services);

it('updates containers without a shell one by one, as their health checks pass', async () => {
  const image = await httpServerImage('checked');
  const names = [containerName(), containerName()];
  for (const name of names) await docker('run', '--detach', '--name', name, image);
  const to = (path: string) => names.map((name) => `${name}:${path}`);
  await set('trouble/x', '1');
  const both = ['delivered', 'delivered'];
  expect(await deliver({ after: { kind: 'command', line: 'server check' } }, ...to('/tmp/app.env'))).toEqual(both);
  expect(await deliver({ after: { kind: 'restart' } }, ...to('/tmp/again.env'))).toEqual(both);
  // This file makes the container unhealthy.
  expect(await deliver({ after: { kind: 'signal', signal: 'USR2' } }, ...to('/tmp/unwell'))).toEqual([
    expect.stringMatching(
      /^failed: its health check failed; the rollback failed: the new file could not be removed: .*; the backup is kept in /,
    ) as string,
    'waiting',
  ]);
  expect(await fileIn(at(names, 1), '/tmp/unwell')).toBeUndefined();
  // Their health checks would otherwise keep running during the other tests.
  await docker('rm', '--force', '--volumes', ...names);
});

it('stops if the ensemble is lost during the delivery, and resumes when it is available again', async () => {
  const names = [await startShell(), await startShell()];
  const targets = names.map((name) => `${name}:/tmp/lost.env`);
  await set('trouble/x', 'lost');
  const member = `zkd-${services.cluster.name}-1`;
  const delivering = deliver({ after: BLOCKING_COMMAND }, ...targets);
  await awaitFile(at(names, 0), '/tmp/begun');
  await docker('pause', member);
  await unblockCommand(at(names, 0));
  const outcomes = await Promise.allSettled([delivering]);
  await docker('unpause', member);
  expect(outcomes).toEqual([
    { status: 'fulfilled', value: [expect.stringMatching(/^failed: Cannot set znode/) as string, 'waiting'] },
  ]);
  // The earlier session has expired, too.
  const session = await openSession({ servers: parseConnectString(services.cluster.connect).servers });
  services.ensembles.defer(() => session.close());
  const again = await deliverIn(session, {}, targets);
  // A paused member may still have executed an earlier request.
  expect(again).toEqual([expect.stringMatching(/^(delivered|unchanged)$/) as string, 'delivered']);
});

/** A lock and an election that change hands within every round trip of zkd, and are never free. */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { describe, expect, it, onTestFinished } from 'vitest';
import { openSession, parseConnectString } from '../../../src/zookeeper/index.js';
import { createLockPath, run, succeed, useEnsembles } from '../../support/scenario.js';
import type { ZkdOptions } from '../../support/zkd.js';

const ensembles = useEnsembles();
const warnings = [expect.stringContaining('changes hands too quickly')];

/** Returns the options for a zkd whose requests each reach the server only after the next handover. */
async function handOverBeforeEachRequest(path: string, marker: string): Promise<ZkdOptions> {
  const { cluster } = await ensembles.share();
  await createLockPath(cluster, path);
  const { servers } = parseConnectString(cluster.connect);
  const session = await openSession({ servers });
  const enter = () =>
    session.create(`${path}/_c_${randomUUID()}-${marker}`, Buffer.alloc(0), { mode: 'ephemeral-sequential' });
  let holder = enter();
  const handOver = async (previous: string): Promise<string> => {
    const next = await enter();
    await session.delete(previous);
    return next;
  };
  const relay = createServer({ allowHalfOpen: true }, (client: Socket) => {
    const server = connect({ host: '127.0.0.1', port: servers[0]?.port ?? 0 });
    server.on('error', () => client.destroy()).pipe(client);
    client.on('error', () => server.destroy());
    client.on('end', () => void holder.then(() => server.end()));
    client.on('data', (chunk) => {
      // zkd does not wait for its last requests, so they may arrive after the test.
      if (relay.listening) holder = holder.then(handOver);
      void holder.then(() => server.write(chunk));
    });
  });
  await once(relay.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(async () => {
    relay.close();
    await holder;
    await session.close();
  });
  return { env: { ZKD_CONNECT: `127.0.0.1:${(relay.address() as AddressInfo).port}` } };
}

describe('a lock that changes hands within each round trip', () => {
  it('is held, is found by the search, and is not reported as released', async () => {
    const path = '/busy/lock';
    const options = await handOverBeforeEachRequest(path, 'lock-');
    const lock = { path, recipe: 'curator-mutex', held: true, holders: [], warnings };
    expect(await run(['lock', 'inspect', path, '--check'], options)).toMatchObject({
      exitCode: 10,
      document: { lock },
    });
    expect(await succeed(['lock', 'ls'], options)).toMatchObject({ locks: [lock] });
    expect(await run(['lock', 'break', path], options)).toMatchObject({ exitCode: 12 });
  });
});

describe('an election that changes hands within each round trip', () => {
  it('has no known leader, and is found by the search', async () => {
    const path = '/busy/election';
    const options = await handOverBeforeEachRequest(path, 'latch-');
    const election = { path, recipe: 'curator-latch', leader: null, warnings };
    expect(await succeed(['leader', 'inspect', path], options)).toMatchObject({ election });
    expect(await succeed(['leader', 'ls'], options)).toMatchObject({ elections: [election] });
  });
});

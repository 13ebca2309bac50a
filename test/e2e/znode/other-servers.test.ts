/** Servers other than a default ZooKeeper 3.9. For a real 3.4, see test/soak/zookeeper-3.4.test.ts. */
import { expect, it, onTestFinished } from 'vitest';
import { formatServer, openSession, parseConnectString } from '../../../src/zookeeper/index.js';
import { openPacketProxy, type Impersonation, type PacketProxy } from '../../integration/zookeeper/packet-proxy.js';
import { expectEverydayWork } from '../../support/scenarios/any-server.js';
import { at } from '../../support/scenarios/balanced-services.js';
import { IMAGE, up, useEnsembles } from '../../support/scenario.js';

const ensembles = useEnsembles();

/** The opcodes of create2, createContainer, createTTL, multiRead, setWatches2 and addWatch. */
const unknown = [15, 19, 21, 22, 105, 106];
const OLD: Impersonation = {
  unknown,
  answersUnknown: true,
  resumesSessions: true,
  srvr: 'srvr is not executed because it is not in the whitelist.\n',
};
const KEEPER: Impersonation = {
  unknown,
  answersUnknown: false,
  resumesSessions: false,
  srvr: 'ClickHouse Keeper version: v24.8.1.1-stable\nMode: standalone\n',
};

async function relay(disguise: Impersonation): Promise<PacketProxy> {
  const { cluster } = await ensembles.share();
  const proxy = await openPacketProxy(at(parseConnectString(cluster.connect).servers, 0), disguise);
  onTestFinished(() => proxy.close());
  return proxy;
}

it.each([
  ['a ZooKeeper 3.4 that does not report its version', OLD],
  ['ClickHouse Keeper', KEEPER],
])('everyday commands work through a relay that behaves like %s', async (_, disguise) => {
  await expectEverydayWork({ env: { ZKD_CONNECT: formatServer((await relay(disguise)).address) } });
});

it('a session has expired if a server grants another one in its place', async () => {
  const proxy = await relay(KEEPER);
  const session = await openSession({ servers: [proxy.address], sessionTimeoutMs: 40_000 });
  proxy.drop();
  await expect.poll(() => session.state).toBe('expired');
});

it('everyday commands work with WatchManagerOptimized, which has no recursive watches', async () => {
  const setting = ['--set', 'watchManagerName=org.apache.zookeeper.server.watch.WatchManagerOptimized'];
  const { cluster } = await up(ensembles.name(), '--size', '1', '--image', IMAGE, '--client-port', 'auto', ...setting);
  await expectEverydayWork({ env: { ZKD_CONNECT: cluster.connect } });
});

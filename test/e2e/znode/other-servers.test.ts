/** Servers other than a default ZooKeeper 3.9. For a real 3.4, see test/soak/zookeeper-3.4.test.ts. */
import { it, onTestFinished } from 'vitest';
import { formatServer, parseConnectString } from '../../../src/zookeeper/index.js';
import { openPacketProxy, type Impersonation } from '../../integration/zookeeper/packet-proxy.js';
import { expectEverydayWork } from '../../support/scenarios/any-server.js';
import { at } from '../../support/scenarios/balanced-services.js';
import { IMAGE, up, useEnsembles } from '../../support/scenario.js';

const ensembles = useEnsembles();

/** The opcodes of create2, createContainer, createTTL, multiRead, setWatches2 and addWatch. */
const unknown = [15, 19, 21, 22, 105, 106];
const OLD: Impersonation = {
  unknown,
  srvr: 'srvr is not executed because it is not in the whitelist.\n',
};

it('everyday commands work through a relay that behaves like a ZooKeeper 3.4 that hides its version', async () => {
  const { cluster } = await ensembles.share();
  const proxy = await openPacketProxy(at(parseConnectString(cluster.connect).servers, 0), OLD);
  onTestFinished(() => proxy.close());
  await expectEverydayWork({ env: { ZKD_CONNECT: formatServer(proxy.address) } });
});

it('everyday commands work with WatchManagerOptimized, which has no recursive watches', async () => {
  const setting = ['--set', 'watchManagerName=org.apache.zookeeper.server.watch.WatchManagerOptimized'];
  const { cluster } = await up(ensembles.name(), '--size', '1', '--image', IMAGE, '--client-port', 'auto', ...setting);
  await expectEverydayWork({ env: { ZKD_CONNECT: cluster.connect } });
});

/** A short outage, such as an election, neither leaves a lock behind nor ends a wait for it. */
import { beforeAll, describe, expect, it } from 'vitest';
import {
  openSession,
  parseConnectString,
  type ServerAddress,
  type ZooKeeperSession,
} from '../../../src/zookeeper/index.js';
import { openPacketProxy } from '../../integration/zookeeper/packet-proxy.js';
import { openServerProxy } from '../../integration/zookeeper/proxy.js';
import { useEnsembles } from '../../support/scenario.js';
import { resultOf, startZkd } from '../../support/zkd.js';

const NO_CHILDREN_FOR_EPHEMERALS = -108;

const ensembles = useEnsembles();
let servers: readonly ServerAddress[];
let session: ZooKeeperSession;
beforeAll(async () => {
  servers = parseConnectString((await ensembles.share(3)).cluster.connect).servers;
  session = await openSession({ servers });
  ensembles.defer(() => session.close());
});

async function start(path: string, { host, port }: ServerAddress, args: readonly string[]) {
  await session.create(path, new Uint8Array());
  return { holder: startZkd(['lock', 'run', path, ...args], { env: { ZKD_CONNECT: `${host}:${port}` } }) };
}

async function listContenders(path: string): Promise<readonly string[]> {
  await session.sync(path);
  return (await session.children(path)).children;
}

describe('lock run', () => {
  it.each(['cut', 'frozen'] as const)('releases the lock if the command ends while the link is %s', async (mode) => {
    const proxy = await openServerProxy(servers);
    ensembles.defer(() => proxy.close());
    const script = `trap 'exit 42' USR1; echo held; while :; do sleep 0.05; done`;
    const { holder } = await start(`/${mode}`, proxy.address, ['--', 'sh', '-c', script]);
    holder.stdout.once('data', () => {
      proxy.become(mode);
      holder.kill('SIGUSR1');
    });
    holder.stderr.on('data', (text) => {
      if (!String(text).includes('Waiting up to')) return;
      proxy.drop();
      proxy.become('open');
    });
    expect(resultOf(await holder).exitCode).toBe(42);
    expect(await listContenders(`/${mode}`)).toEqual([]);
  });

  it('queues again if the first proof gets no reply, and runs the command once', async () => {
    const proxy = await openPacketProxy(servers[0] as ServerAddress);
    ensembles.defer(() => proxy.close());
    proxy.replace = (_, reply) => {
      if (reply.readInt32BE(12) !== NO_CHILDREN_FOR_EPHEMERALS) return undefined;
      proxy.replace = () => ({ bytes: Buffer.alloc(0) });
      return { bytes: Buffer.alloc(0) };
    };
    const args = ['--wait=3m', '--timeout=3s', '--', 'printenv', 'ZKD_LOCK_NODE'];
    const { holder } = await start('/unconfirmed', proxy.address, args);
    holder.stderr.once('data', () => {
      proxy.replace = () => undefined;
      proxy.drop();
    });
    const { exitCode, stdout } = resultOf(await holder);
    expect([exitCode, stdout]).toEqual([0, expect.stringMatching(/^\S+-lock-0+1$/)]);
    expect(await listContenders('/unconfirmed')).toEqual([]);
  });
});

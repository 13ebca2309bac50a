/** A holder on the host that reaches ZooKeeper through a proxy in a container. */
import { hostname } from 'node:os';
import { describe, expect, it, onTestFinished } from 'vitest';
import { HAPROXY } from '../../support/scenarios/balanced-services.js';
import { docker, expectFailure, run, useEnsembles, type Cluster } from '../../support/scenario.js';
import { startZkd, zkd } from '../../support/zkd.js';

const PATH = '/proxied/lock';

const ensembles = useEnsembles();

async function startProxy(name: string, { network, internalConnect }: Cluster): Promise<string> {
  const timeouts = ['connect', 'client', 'server'].map((kind) => `timeout ${kind} 1m`);
  const config = ['listen zk', 'mode tcp', ...timeouts, 'bind :2181', `server zk ${internalConnect}`].join('\n');
  const flags = ['--name', name, '--network', network, '--publish', '127.0.0.1::2181', '--env', `CONFIG=${config}`];
  const script = 'echo "$CONFIG" >/tmp/haproxy.cfg; exec haproxy -f /tmp/haproxy.cfg';
  ensembles.defer(() => docker('rm', '--force', '--volumes', name));
  await docker('run', '--detach', ...flags, HAPROXY, 'sh', '-c', script);
  return docker('port', name, '2181');
}

describe('a holder behind a proxy', () => {
  it('is named instead of the proxy, and does not count as gone when the proxy has exited', async () => {
    const { cluster } = await ensembles.share();
    const target = ['--cluster', cluster.name];
    const proxy = `${ensembles.name()}-proxy`;
    const viaProxy = ['--connect', await startProxy(proxy, cluster), '--wait', '1m', '--session-timeout', '40s'];
    const holder = startZkd(['lock', 'run', PATH, ...viaProxy, '--', 'sleep', '600']);
    onTestFinished(async () => {
      holder.kill('SIGKILL');
      await holder;
    });
    const inspect = () => run(['lock', 'inspect', PATH, '--check', ...target]);
    await expect.poll(async () => (await inspect()).exitCode, { timeout: 60_000 }).toBe(10);

    const owner = { certainty: 'declared', container: null, cause: expect.stringContaining(proxy) as string };
    expect((await inspect()).document).toMatchObject({
      lock: { holders: [{ name: `${hostname()} pid ${holder.pid}`, owner }] },
    });
    expect((await zkd(['leader', 'inspect', PATH, '--output', 'name', ...target])).stdout).toBe(hostname());

    await docker('kill', proxy);
    await expect
      .poll(async () => (await inspect()).document, { timeout: 20_000 })
      .toMatchObject({ lock: { holders: [{ owner: { address: null } }] } });
    const rejection = { exitCode: 12, code: 'refused', messageParts: ['does not name a container'] };
    await expectFailure(['lock', 'break', PATH, ...target], rejection);
  });
});

/**
 * zkd in a container with the engine's socket mounted: on the ensemble's network, off it, and with the host's network.
 */
// @module-tag bridge
// @module-tag portable-node
import { randomBytes } from 'node:crypto';
import { createServer } from 'node:net';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { itInSoak } from '../../support/run/long-forms.js';
import {
  docker,
  expectJsonFailure,
  expectNothingLeft,
  IMAGE,
  useEnsembles,
  type StatusDocument,
  type UpDocument,
} from '../../support/scenario.js';
import { startZkdContainer, type ZkdContainer } from '../../support/machines/zkd-container.js';
import { zkd, type ZkdResult } from '../../support/zkd.js';

const ensembles = useEnsembles();

async function parseOutput<T>(run: Promise<ZkdResult>, expected = 0): Promise<T> {
  const { exitCode, stdout, stderr } = await run;
  expect(exitCode, `${stdout}\n${stderr}`).toBe(expected);
  return JSON.parse(stdout) as T;
}

const UP = ['--image', IMAGE, '--client-port', 'auto', '--heap', '64m', '--timeout', '60s'];

describe('on the network of the ensemble', () => {
  const network = `zkdtest-${process.pid}-${randomBytes(4).toString('hex')}-net`;
  let job: ZkdContainer;
  let name: string;
  beforeAll(async () => {
    await docker('network', 'create', network);
    ensembles.defer(() => docker('network', 'rm', network));
    job = await startZkdContainer(ensembles, '--network', network);
    name = ensembles.name();
  });

  it('up waits for readiness through the names of the members', async () => {
    const { cluster } = await parseOutput<UpDocument>(
      job.zkd('cluster', 'up', name, '--network', network, ...UP, '--tick-time', '500ms', '--json'),
    );
    expect(cluster?.members.map(({ address, internalAddress }) => address === internalAddress)).toEqual([
      true,
      true,
      true,
    ]);
    expect(cluster?.leader).not.toBeNull();
    const seen = await parseOutput<StatusDocument>(job.zkd('cluster', 'status', name, '--json'));
    expect(seen).toMatchObject({ healthy: true, causes: [] });
    // The host sees the same ensemble at other addresses.
    const outside = await parseOutput<StatusDocument>(zkd(['cluster', 'status', name, '--json']));
    expect(outside.cluster.connect).toMatch(/^127\.0\.0\.1:\d+,/);
    expect(outside.cluster.internalConnect).toBe(seen.cluster.connect);
  });

  it('env prints a connection string that works in the container, and no hosts entry', async () => {
    const { ZKD_CONNECT, ZOOKEEPER_INTERNAL_CONNECT, HOSTS_ENTRY } = await parseOutput<Record<string, string>>(
      job.zkd('cluster', 'env', name, '--json'),
    );
    expect({ ZKD_CONNECT, HOSTS_ENTRY }).toEqual({ ZKD_CONNECT: ZOOKEEPER_INTERNAL_CONNECT, HOSTS_ENTRY: '' });
    const [host = '', port = ''] = (ZKD_CONNECT ?? '').split(',')[0]?.split(':') ?? [];
    expect(
      await docker('exec', job.name, 'bash', '-c', `exec 3<>/dev/tcp/${host}/${port}; echo srvr >&3; cat <&3`),
    ).toContain('Mode: ');
  });

  it('status reports only the member that is down, and down removes everything', async () => {
    await docker('kill', `zkd-${name}-1`);
    const { causes } = await parseOutput<StatusDocument>(job.zkd('cluster', 'status', name, '--json'), 10);
    expect(causes).toEqual([{ member: 1, cause: expect.stringContaining('killed') as string }]);
    await parseOutput(job.zkd('cluster', 'down', name, '--volumes', '--json'));
    await expectNothingLeft(name);
  });
});

describe('outside the network of the ensemble', () => {
  let job: ZkdContainer;
  let sharedName: string;
  beforeAll(async () => {
    job = await startZkdContainer(ensembles);
    sharedName = (await ensembles.share()).cluster.name;
  });

  it('up creates nothing and suggests the network to connect to', async () => {
    const name = ensembles.name();
    const messageParts = [`zkd runs in container "${job.name}"`, `not on network "zkd-${name}"`];
    const failure = expectJsonFailure(await job.zkd('cluster', 'up', name, ...UP, '--json'), {
      exitCode: 2,
      code: 'usage',
      messageParts,
    });
    expect(failure.suggestions).toContain(`docker network connect ${name}-net ${job.name}`);
    await expectNothingLeft(name);
  });

  it('status and env suggest a fix, and work once it is applied', async () => {
    const remedy = `docker network connect zkd-${sharedName} ${job.name}`;
    const { causes } = await parseOutput<StatusDocument>(job.zkd('cluster', 'status', sharedName, '--json'), 10);
    expect(causes).toEqual([{ member: 1, cause: expect.stringContaining(`(${remedy})`) as string }]);
    const refused = expectJsonFailure(await job.zkd('cluster', 'env', sharedName, '--json'), {
      exitCode: 6,
      code: 'zookeeper-unavailable',
      messageParts: ['cannot be reached from here', job.name],
    });
    expect(refused.suggestions[0]).toBe(remedy);
    await docker(...remedy.split(' ').slice(1));
    expect((await parseOutput<StatusDocument>(job.zkd('cluster', 'status', sharedName, '--json'))).healthy).toBe(true);
    expect((await job.zkd('cluster', 'env', sharedName)).stdout).toContain(`export ZKD_CONNECT='zkd-${sharedName}-1:`);
  });

  // The short form is in test/unit/cluster/observe/reachability.test.ts.
  itInSoak('reaches ports that are published on all addresses through its gateway', async () => {
    const name = ensembles.name();
    const { cluster } = await parseOutput<UpDocument>(
      job.zkd('cluster', 'up', name, '--size', '1', '--bind', '0.0.0.0', ...UP, '--json'),
    );
    expect(cluster?.members[0]?.mode).toBe('standalone');
    expect(cluster?.connect).not.toMatch(/^(127|0)\./);
  });
});

describe('with the network of the host', () => {
  // The container shares the host's ports, so it must see a port of this process as in use.
  const server = createServer();
  afterAll(() => server.close());

  it('behaves as on the host', async () => {
    const job = await startZkdContainer(ensembles, '--network', 'host');
    const name = ensembles.name();
    const { cluster } = await parseOutput<UpDocument>(job.zkd('cluster', 'up', name, '--size', '1', ...UP, '--json'));
    expect(cluster?.connect).toMatch(/^127\.0\.0\.1:\d+$/);
    const port = await new Promise<number>((resolve) =>
      server.listen(0, '127.0.0.1', () => resolve((server.address() as { port: number }).port)),
    );
    const failure = expectJsonFailure(
      await job.zkd(
        'cluster',
        'up',
        ensembles.name(),
        '--size',
        '1',
        '--client-port',
        String(port),
        '--image',
        IMAGE,
        '--json',
      ),
      { exitCode: 4, code: 'conflict', messageParts: [`127.0.0.1:${port} is taken`] },
    );
    expect(failure.details).toMatchObject({ reason: 'port-taken', port });
  });
});

it('uses the networks of the container whose network namespace it shares', async () => {
  const { name } = (await ensembles.share()).cluster;
  const owner = await startZkdContainer(ensembles, '--network', `zkd-${name}`);
  const guest = await startZkdContainer(ensembles, '--network', `container:${owner.name}`);
  expect((await parseOutput<StatusDocument>(guest.zkd('cluster', 'status', name, '--json'))).cluster.connect).toMatch(
    `zkd-${name}-1:`,
  );
});

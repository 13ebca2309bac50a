/** Tests addresses that do not correspond to exactly one server, such as aliases and balancers, with real servers. */
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, it } from 'vitest';
import { checkExternalServers } from '../../src/servers/health/external/external-status.js';
import { Connection } from '../../src/servers/connection/index.js';
import { queryServer, openSession } from '../../src/zookeeper/index.js';
import {
  readDoctorFindings,
  objectMatching,
  runPlainServers,
  type PlainServers,
} from '../support/scenarios/plain-servers.js';
import { balance } from '../support/round-robin.js';
import { docker, IMAGE, succeed, up, useEnsembles, type StatusDocument } from '../support/scenario.js';
import { zkd } from '../support/zkd.js';

const ensembles = useEnsembles();
const NO_ENGINE = { env: { DOCKER_HOST: 'tcp://127.0.0.1:1' } };
const SMALL = ['--env', 'ZK_SERVER_HEAP=64', '--env', 'ZOO_INIT_LIMIT=30', '--env', 'ZOO_SYNC_LIMIT=15'];
let first: PlainServers;
/** A second ensemble with the same ids, and with local sessions. */
let second: PlainServers;

beforeAll(async () => {
  const readOnly = ['--env', 'JVMFLAGS=-Dreadonlymode.enabled=true'];
  first = await runPlainServers(ensembles, 2, ...SMALL, ...readOnly, '--publish', '127.0.0.1::8080');
  second = await runPlainServers(ensembles, 2, ...SMALL, '--env', 'ZOO_CFG_EXTRA=localSessionsEnabled=true');
}, 300_000);

async function statusOf(...addresses: readonly (string | undefined)[]): Promise<StatusDocument> {
  const { stdout } = await zkd(['cluster', 'status', '--connect', addresses.join(), '--json']);
  return JSON.parse(stdout) as StatusDocument;
}

const adminAddresses = (): Promise<string[]> =>
  Promise.all(first.containers.map((container) => docker('port', container, '8080')));

it('counts a server with two addresses once, and accepts local sessions', async () => {
  const alias = await balance(second.addresses.slice(0, 1));
  expect(await statusOf(alias, second.connect)).toMatchObject({
    healthy: true,
    cluster: { members: [{ id: 1, address: alias }, { id: 2 }] },
    warnings: [],
  });
});

it('detects that two members belong to different ensembles', async () => {
  const follower = (await statusOf(first.connect)).cluster.members.find(({ mode }) => mode === 'follower');
  const addresses = [follower?.address, second.addresses[2 - (follower?.id ?? 0)]];
  expect(await statusOf(...addresses)).toMatchObject({
    healthy: false,
    causes: [{ cause: `it belongs to a different ensemble than ${follower?.address}` }],
  });
  expect(await readDoctorFindings(['--connect', addresses.join()], NO_ENGINE)).toMatchObject(
    objectMatching({ 'one-ensemble': /^fail: .*2 separate ensembles/, 'same-data': /^unknown/ }),
  );
  expect(await statusOf(await balance(addresses.map(String)))).toMatchObject({
    causes: [{ cause: 'the servers behind this address do not belong to one ensemble' }],
  });
});

it('shows no member behind a balancer, and finds the connection of a session there', async () => {
  const address = await balance(first.addresses);
  expect(await statusOf(address)).toMatchObject({
    healthy: true,
    cluster: { size: 2, members: [{ mode: null, zxid: null }] },
    warnings: [expect.stringContaining('reaches a different server with each connection')],
  });
  const { id } = await first.open();
  const admin = `http://${await balance(await adminAddresses())}`;
  const { stdout } = await zkd(['session', 'inspect', id, '--connect', address, '--admin-url', admin, '--json']);
  expect(JSON.parse(stdout)).toMatchObject({ session: { connected: true, member: null } });
});

it('uses only the AdminServer of the same server, and never advises removing a live znode', async () => {
  await (await first.open()).create('/held', Buffer.alloc(0), { mode: 'ephemeral' });
  const leader = ((await statusOf(first.connect)).cluster.leader ?? 0) - 1;
  const admins = await adminAddresses();
  const at = ['--connect', first.addresses[leader] ?? '', '--admin-url'];
  const { stdout, stderr } = await zkd(['doctor', ...at, `http://${admins[1 - leader]}`], NO_ENGINE);
  expect(stderr).toContain('it belongs to a different server than the client port');
  expect(stdout).not.toContain('znode rm');
  const balanced = await balance([admins[1 - leader] ?? '', admins[leader] ?? '']);
  expect(await readDoctorFindings([...at, `http://${balanced}`], NO_ENGINE)).toMatchObject(
    objectMatching({ 'non-members': /^pass/ }),
  );
});

it('checks each server of a name, and verifies that name with TLS', async () => {
  const { cluster } = await up(ensembles.name(), '--secure', '--size', '1', '--image', IMAGE, '--client-port', 'auto');
  const folder = await mkdtemp(join(tmpdir(), 'zkd-identity-'));
  ensembles.defer(() => rm(folder, { recursive: true }));
  await succeed(['cluster', 'user', 'add', 'shop', '--out', folder, '--cluster', cluster.name]);
  const ca = await readFile(join(folder, 'shop/ca.pem'));
  const cert = await readFile(join(folder, 'shop/user.pem'));
  // No certificate contains these addresses.
  const port = Number((await balance([cluster.connect], '127.0.0.2')).split(':')[1]);
  await balance([cluster.connect], '127.0.0.3', port);
  const network = { queryServer, openSession, resolveHost: async () => ['127.0.0.2', '127.0.0.3'] };
  const connectTo = (host: string) =>
    new Connection({ servers: [{ host, port }], tls: { ca, cert, key: cert } }, network);
  const connection = connectTo('localhost');
  const { status } = await checkExternalServers(connection, { probe: queryServer });
  expect(status).toMatchObject({
    healthy: true,
    cluster: { members: [{ address: `localhost:${port}` }] },
    warnings: [],
  });
  const address = { host: '127.0.0.2', port, name: 'localhost' };
  expect(await connection.withProbeSession(address, {}, async ({ state }) => state)).toBe('connected');
  expect((await checkExternalServers(connectTo('other'), { probe: queryServer })).status.healthy).toBe(false);
});

it('reports a server that has lost its quorum as read-only', async () => {
  await docker('kill', first.containers[1] ?? '');
  await expect
    .poll(() => statusOf(first.addresses[0]), { timeout: 90_000, interval: 1000 })
    .toMatchObject({
      healthy: false,
      cluster: { members: [{ mode: 'read-only', serves: false }] },
      causes: [{ cause: expect.stringContaining('read-only mode') as string }],
    });
});

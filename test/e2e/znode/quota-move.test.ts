/** Quotas together with zkCli.sh, and moves of trees with ACLs, on a real server. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, expect, it } from 'vitest';
import { ZK_CLI } from '../../support/clients/external-clients.js';
import {
  digestId,
  openSession,
  parseAcl,
  parseConnectString,
  type ZooKeeperSession,
} from '../../../src/zookeeper/index.js';
import { succeed, useEnsembles, type Cluster } from '../../support/scenario.js';
import { zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
const DATA = Buffer.from('data');
let cluster: Cluster;
let session: ZooKeeperSession;
let env: Record<string, string>;

beforeAll(async () => {
  ({ cluster } = await ensembles.share());
  const folder = await mkdtemp(join(tmpdir(), 'zkd-move-'));
  ensembles.defer(() => rm(folder, { recursive: true }));
  env = { ZKD_CONNECT: cluster.connect, XDG_STATE_HOME: folder };
  const auth = [{ scheme: 'digest', credential: 'alice:secret' }];
  session = await openSession({ servers: parseConnectString(cluster.connect).servers, auth });
  ensembles.defer(() => session.close());
});

it('zkd and zkCli.sh read, change and remove the quotas that the other has set', async () => {
  for (const path of ['/q', '/q/ours', '/q/theirs', '/q/removed']) await session.create(path, DATA);
  await succeed(['znode', 'quota', 'set', '/q/ours', '--count', '5', '--hard-bytes', '1k'], { env });
  await succeed(['znode', 'quota', 'set', '/q/removed', '--count', '5'], { env });
  const input = 'listquota /q/ours\nsetquota -N 7 /q/theirs\ndelquota /q/removed\n';
  const zkCli = [...ZK_CLI, '-server', cluster.internalConnect];
  const { stdout } = await execa('docker', ['exec', '--interactive', `zkd-${cluster.name}-1`, ...zkCli], { input });
  expect(stdout).toContain('quota for /q/ours count=5,bytes=-1=;byteHardLimit=1024;countHardLimit=-1');
  expect(stdout).toContain('stat for /q/ours count=1,bytes=4');

  await session.create('/q/ours/child', DATA);
  expect(await succeed(['znode', 'quota', 'get', '/q'], { env })).toMatchObject({
    quotas: [
      { path: '/q/ours', usage: { count: 2, bytes: 8 } },
      { path: '/q/theirs', limits: { count: null, hardCount: 7 } },
    ],
  });
  for (const path of ['/q/ours', '/q/theirs']) await succeed(['znode', 'quota', 'rm', path], { env });
  expect(await session.exists('/zookeeper/quota/q')).toBeNull();
});

it('a move keeps a digest ACL, and is denied to a user for whom the server masks it', async () => {
  const acl = parseAcl(`digest:${digestId('alice:secret')}:cdrwa,world:anyone:r`);
  await session.create('/masked', DATA, { acl });
  await session.create('/masked/child', DATA, { acl });
  const move = ['znode', 'mv', '/masked', '/unmasked'];
  expect(await zkd(move, { env })).toMatchObject({ exitCode: 11 });
  expect(await succeed(move, { env: { ...env, ZKD_AUTH: 'digest:alice:secret' } })).toMatchObject({ atomic: true });
  expect((await session.getAcl('/unmasked/child')).acl).toEqual(acl);
  expect(await session.exists('/masked')).toBeNull();
});

it.each([
  ['rda', 0, ['new']],
  ['cra', 11, ['old']],
])('a move of a parent with the permissions %s exits with %i', async (permissions, exitCode, children) => {
  const root = `/${permissions}`;
  const acl = parseAcl(`world:anyone:${permissions}`);
  for (const path of [root, `${root}/old`, `${root}/old/child`]) await session.create(path, DATA);
  await session.setAcl(`${root}/old`, acl);
  expect(await zkd(['znode', 'mv', `${root}/old`, `${root}/new`, '--yes'], { env })).toMatchObject({ exitCode });
  expect((await session.children(root)).children).toEqual(children);
  expect(await session.getAcl(`${root}/${children.join()}`)).toMatchObject({ acl, stat: { numChildren: 1 } });
});

it('a move takes a quota along, and the server counts the usage at the new path', async () => {
  for (const path of ['/limited', '/limited/child']) await session.create(path, DATA);
  await succeed(['znode', 'quota', 'set', '/limited', '--count', '5'], { env });
  await succeed(['znode', 'mv', '/limited', '/renamed'], { env });
  expect(await succeed(['znode', 'quota', 'get', '/'], { env })).toMatchObject({
    quotas: [{ path: '/renamed', limits: { count: 5 }, usage: { count: 2, bytes: 8 } }],
  });
});

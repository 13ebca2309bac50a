/** The files of a real server: its history, undoing a mistake as the manual describes, and point-in-time restores. */
import { beforeAll, expect, it } from 'vitest';
import type { HistoryDocument } from '../../../src/cli/render/undo/history.js';
import {
  OPEN_ACL,
  openSession,
  parseAcl,
  parseConnectString,
  type ZooKeeperSession,
} from '../../../src/zookeeper/index.js';
import { IMAGE_3_8 } from '../../support/images.js';
import { itInSoak } from '../../support/run/long-forms.js';
import { answerPrompt } from '../../support/answer-prompt.js';
import { examplesOf, useExampleRunner, type ExampleResult } from '../../support/scenarios/help-examples.js';
import {
  docker,
  IMAGE,
  succeed,
  up,
  useEnsembles,
  WITHOUT_SYNC,
  type Cluster,
  type UpDocument,
} from '../../support/scenario.js';
import { findCodeBlock, readManual } from '../../support/scenarios/manual-section.js';

const ensembles = useEnsembles();
const QUICK = ['--client-port', 'auto', '--heap', '64m', '--size', '1', ...WITHOUT_SYNC];
const SETTINGS = ['preAllocSize=64', 'snapCount=20', 'extendedTypesEnabled=true', 'snapshot.compression.method=gz'];
const X = Buffer.from('x');
let cluster: Cluster;
let session: ZooKeeperSession;
const typing = useExampleRunner(() => ({ ZKD_CLUSTER: cluster.name, ZKD_CONNECT: cluster.connect }));

async function connect(to: string, credential?: string): Promise<ZooKeeperSession> {
  const opened = await openSession({
    servers: parseConnectString(to).servers,
    auth: credential ? [{ scheme: 'digest', credential }] : [],
  });
  ensembles.defer(() => opened.close());
  return opened;
}

async function type(line: string): Promise<ExampleResult> {
  const typed = await typing.type(line);
  expect(typed.exitCode, `${line}\n${typed.output}`).toBe(0);
  return typed;
}

const history = async (words: string): Promise<HistoryDocument[]> =>
  (await type(`zkd znode history ${words} --json`)).stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as HistoryDocument);

beforeAll(async () => {
  const expiry = '--java-options=-Dznode.container.checkIntervalMs=100';
  ({ cluster } = await up(
    ensembles.name(),
    '--image',
    IMAGE,
    ...QUICK,
    expiry,
    ...SETTINGS.flatMap((one) => ['--set', one]),
  ));
  session = await connect(cluster.connect, 'app:example');
  for (const path of ['/app', '/app/config', '/kinds']) await session.create(path, X);
  for (const path of ['/app/closed', '/app/closed/key'])
    await session.create(path, X, { acl: parseAcl('auth::cdrwa') });
  await session.create('/app/lease', X, { mode: 'ttl', ttlMs: 3_600_000 });
  await session.create('/app/jobs', X, { mode: 'container' });
  for (let job = 0; job < 40; job += 1) await session.create('/app/jobs/n-', X, { mode: 'persistent-sequential' });
});

it('the history lists each kind of change, and agrees with TxnLogToolkit', async () => {
  const create = (path: string) => ({ kind: 'create', path, data: X, acl: OPEN_ACL }) as const;
  const other = await connect(cluster.connect);
  await other.create('/kinds/box', X, { mode: 'container' });
  await other.create('/kinds/box/alive', X, { mode: 'ephemeral' });
  await other.transact([
    { kind: 'check', path: '/kinds', version: 0 },
    create('/kinds/a'),
    { kind: 'set', path: '/kinds/a', data: X },
  ]);
  await expect(other.transact([create('/kinds/never'), create('/kinds/a')])).rejects.toThrow('exists');
  await other.setAcl('/kinds/a', parseAcl('world:anyone:r'));
  await other.close();
  await expect.poll(() => session.exists('/kinds/box')).toBeNull();
  const changes = await history('/kinds --recursive');
  expect(changes.map((one) => [one.type, one.path, one.kind, one.cause, one.session])).toEqual([
    ['created', '/kinds', 'persistent', null, session.id],
    ['created', '/kinds/box', 'container', null, other.id],
    ['created', '/kinds/box/alive', 'ephemeral', null, other.id],
    ['created', '/kinds/a', 'persistent', 'transaction', other.id],
    ['changed', '/kinds/a', null, 'transaction', other.id],
    ['acl', '/kinds/a', null, null, other.id],
    ['deleted', '/kinds/box/alive', null, 'session-end', other.id],
    ['deleted', '/kinds/box', null, 'expiry', '0x0'],
  ]);
  expect(changes[0]?.owner).toMatchObject({ certainty: 'gateway' });

  const member = `zkd-${cluster.name}-1`;
  const toolkit =
    'java -XX:TieredStopAtLevel=1 -cp "$(echo /apache-*)/lib/*" org.apache.zookeeper.server.persistence.TxnLogToolkit';
  const dump = await docker(
    'exec',
    member,
    'bash',
    '-c',
    `for log in /datalog/version-2/log.*; do ${toolkit} $log; done`,
  );
  // An ACL ends with a line break, and since ZooKeeper 3.10 that also splits the line of a multi.
  const lines = dump.replaceAll('\n]', ']');
  const theirs = Array.from(lines.matchAll(/session (\S+) cxid \S+ zxid (\S+) (.*)/g)).filter(
    ([line]) => line.includes('/') && !/error|multi check:[^;]*$/.test(line),
  );
  await docker('cp', `${member}:/datalog`, typing.folder);
  const ours = await history('/ --recursive --from-dir datalog');
  expect(new Set(ours.map((one) => `${one.session} ${one.zxid}`))).toEqual(
    new Set(theirs.map(([, id, zxid]) => `${id} ${zxid}`)),
  );
  for (const { zxid, path } of ours) expect(theirs.find((line) => line[2] === zxid)?.[3]).toContain(path);
});

it('undoes a recursive delete with the command of the manual', async () => {
  const as = 'ZKD_AUTH=digest:app:example zkd znode';
  await type(`${as} export /app app.jsonl && ${as} rm /app --recursive --yes`);
  const command = findCodeBlock(readManual('docs/undo.md', 'Undo a delete'), 'zkd znode restore').trim();
  const [suggested = '', zxid] =
    /zkd znode restore .* --before (\w+).* --yes.*/.exec((await typing.type(command)).output) ?? [];
  expect((await type(suggested)).output).not.toMatch(/Warning: (?!The restore resets the version)/);
  await type(`${as} diff app.jsonl /app`);
  const again = await history(`/app --recursive --since ${zxid}`);
  expect(
    again
      .filter(({ kind }) => kind !== null && kind !== 'persistent')
      .map(({ kind }) => String(kind))
      .sort(),
  ).toEqual(['container', 'ttl']);
});

it('continues the sequence numbers in a copy', async () => {
  await session.delete('/app/jobs/n-0000000000');
  expect((await type('zkd znode cp /app/jobs /copy')).output).toContain('"/copy" from 39 to 40');
  expect(await session.create('/copy/n-', X, { mode: 'persistent-sequential' })).toBe('/copy/n-0000000040');
});

it('restores only what was confirmed at the terminal, and reports the rest', { tags: ['linux'] }, async () => {
  for (const path of ['/shop', '/shop/url', '/shop/color', '/shop/balance']) await session.create(path, X);
  const { mzxid } = await session.set('/shop/url', Buffer.from('wrong'));
  await session.set('/shop/color', Buffer.from('wrong'));
  await session.create('/shop/locks', X);
  const argv = ['znode', 'restore', '/shop', '--before', mzxid, '--prune', '--cluster', cluster.name];
  const { exitCode, screen } = await answerPrompt(argv, async () => {
    for (const path of ['/shop/color', '/shop/balance']) await session.set(path, Buffer.from('new'));
    await session.create('/shop/locks/held', X, { mode: 'ephemeral' });
    return 'y';
  });
  expect(screen).toMatch(new RegExp(`On ensemble "${cluster.name}"( at \\S+)?: Restore 2 znodes and remove 1`));
  expect(screen).toMatch(/are\s+skipped:\s+\/shop\/balance/);
  expect(screen).toContain('2 znodes could not be written');
  expect(exitCode).toBe(9);
  const read = async (name: string): Promise<string> => String((await session.get(`/shop/${name}`)).data);
  expect(await Promise.all(['url', 'color', 'balance', 'locks/held'].map(read))).toEqual(['x', 'new', 'new', 'x']);
});

it('removes only the znodes that were counted before the prompt', { tags: ['linux'] }, async () => {
  const argv = ['znode', 'rm', '/shop', '--recursive', '--cluster', cluster.name];
  const { exitCode, screen } = await answerPrompt(argv, async () => {
    await session.delete('/shop/url');
    for (const path of ['/shop/url', '/shop/order']) await session.create(path, X);
    return 'y';
  });
  expect(screen).toContain('6 znodes, 1 of them ephemeral');
  expect(exitCode).toBe(9);
  expect((await session.children('/shop')).children).toEqual(['order', 'url']);
});

it('gives a restored parent the ACL that it had', async () => {
  const { acl } = await session.getAcl('/app/closed');
  const { mzxid } = await session.set('/app/closed/key', X);
  for (const path of ['/app/closed/key', '/app/closed']) await session.delete(path);
  await type(`zkd znode restore /app/closed/key --before ${mzxid} --yes`);
  expect((await session.getAcl('/app/closed')).acl).toEqual(acl);
});

it('the help examples of history and restore work', async () => {
  await type('zkd cluster backup zk.tar.gz --no-verify');
  const examples = ['znode:history', 'znode:restore'].flatMap(examplesOf);
  // kubernetes-history.test.ts covers --kube.
  for (const example of examples.filter((line) => !line.includes('--kube')))
    await type(example.replace('10m', new Date().toISOString()));
});

it('restores an ensemble to a point in time, and expires the sessions of that time', async () => {
  await session.create('/held', X, { mode: 'ephemeral' });
  const { mzxid } = await session.set('/app/config', Buffer.from('mistake'));
  const discarded = new Date().toISOString();
  await type(`zkd cluster restore --from-cluster ${cluster.name} --before ${mzxid} --replace`);
  expect((await type('zkd znode history /app/config')).output).toContain('the data was restored or rescued at');
  expect(await typing.type(`zkd znode restore /app --before ${discarded} --dry-run`)).toMatchObject({ exitCode: 12 });
  expect((await type('zkd znode get /app/config')).stdout).toBe('x');
  expect(await typing.type('zkd znode get /held')).toMatchObject({ exitCode: 3 });
  await expect.poll(() => session.state).toBe('expired');
});

itInSoak('restores from the files of a stopped container, with the settings that they need', async () => {
  await type(`zkd cluster stop ${cluster.name}`);
  const from = ['--from-container', `zkd-${cluster.name}-1`, '--image', IMAGE];
  const copy = await succeed<UpDocument>(['cluster', 'restore', ensembles.name(), ...from, ...QUICK]);
  expect(await (await connect(copy.cluster?.connect ?? '')).exists('/app/lease')).toMatchObject({ kind: 'persistent' });
});

for (const image of [IMAGE_3_8, IMAGE])
  itInSoak(`restores any point in time exactly while snapshots are written under load: ${image}`, async () => {
    ({ cluster } = await up(
      ensembles.name(),
      '--image',
      image,
      '--client-port',
      'auto',
      ...WITHOUT_SYNC,
      '--set',
      'snapCount=1000',
      '--set',
      'preAllocSize=256',
    ));
    session = await connect(cluster.connect);
    await session.create('/n', X);
    const create = () => session.create('/n/', Buffer.alloc(500), { mode: 'persistent-sequential' });
    const writing = Promise.all(
      Array.from({ length: 20 }, async () => {
        for (let left = 500; left > 0; left -= 1) await create();
      }),
    );
    await type('zkd cluster backup busy.tar.gz');
    await writing;
    const all = await history('/n --recursive');
    expect(all).toHaveLength(10_001);
    // A snapshot already contains changes from just after its start.
    const snapshotZxids: string[] =
      (await docker('exec', `zkd-${cluster.name}-1`, 'ls', '/data/version-2')).match(/(?<=snapshot\.)\w+/g) ?? [];
    const restorePoints = all.flatMap(({ zxid }, index) =>
      index > 0 && snapshotZxids.includes((BigInt(zxid) - 2n).toString(16)) ? [[zxid, index] as const] : [],
    );
    expect(restorePoints.length).toBeGreaterThan(3);
    // Under another name, only its digest shows whether a snapshot is exact.
    await docker('cp', `zkd-${cluster.name}-1:/data/version-2`, `${typing.folder}/${cluster.name}`);
    let fuzzy: string | undefined;
    for (const zxid of snapshotZxids.filter((one) => BigInt.asUintN(32, BigInt(`0x${one}`)) > 100n)) {
      const file = `${cluster.name}/snapshot.${zxid}`;
      const { output } = await type(`cp ${file} copy && zkd znode restore /n --dry-run --backup copy`);
      if (!output.includes('The snapshot is inconsistent')) continue;
      fuzzy = file;
      break;
    }
    expect(await typing.type(`zkd znode restore /n --dry-run --backup ${fuzzy}`)).toMatchObject({ exitCode: 12 });
    const from = `--from-volume zkd-${cluster.name}-1-data --from-volume zkd-${cluster.name}-1-datalog`;
    for (const [zxid, count] of restorePoints.slice(-4)) {
      const past = await type(`zkd znode restore /n --before ${zxid} --prune --dry-run --json`);
      expect(JSON.parse(past.stdout)).toMatchObject({ unchanged: count, created: 0 });
      const loaded = await type(
        `zkd cluster restore ${cluster.name} ${from} --before ${zxid} --image ${image} --replace --dry-run --json`,
      );
      expect(JSON.parse(loaded.stdout)).toMatchObject({ backup: { znodes: count + 5 } });
    }
  });

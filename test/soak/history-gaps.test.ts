/** History and restores when a former leader has a gap, and proposals that were never committed. */
import { expect, it } from 'vitest';
import { openSession, parseConnectString, type ZooKeeperSession } from '../../src/zookeeper/index.js';
import { useExampleRunner } from '../support/scenarios/help-examples.js';
import { docker, IMAGE, up, useEnsembles, WITHOUT_SYNC, type UpDocument } from '../support/scenario.js';

const ensembles = useEnsembles();
const typing = useExampleRunner(() => ({}));
const QUICK = ['--image', IMAGE, '--client-port', 'auto', '--heap', '64m', ...WITHOUT_SYNC];
const X = Buffer.from('x');
const LONG_POLL = { timeout: 120_000, interval: 500 };

async function connect(to: string): Promise<ZooKeeperSession> {
  const session = await openSession({ servers: parseConnectString(to).servers });
  ensembles.defer(() => session.close().catch(() => undefined));
  return session;
}

async function run(line: string): Promise<string> {
  const { exitCode, stdout, output } = await typing.type(line);
  expect(exitCode, `${line}\n${output}`).toBe(0);
  return stdout;
}

it('the history has only the committed changes, whichever member is read first', async () => {
  const { cluster } = await up(ensembles.name(), ...QUICK, '--java-options=-Dzookeeper.forceSnapshotSync=true');
  const { name, members } = cluster;
  const target = `--cluster ${name}`;
  const containerOf = ({ id }: { readonly id: number }): string => `zkd-${name}-${id}`;
  const leader = members.find(({ mode }) => mode === 'leader') ?? expect.unreachable();
  const others = members.filter((member) => member !== leader);
  const addressOf = async (container: string): Promise<string> =>
    /127\.0\.0\.1:\d+/.exec(await docker('port', container))?.[0] ?? '';

  const early = await connect(await addressOf(containerOf(leader)));
  await early.create('/app', X);
  await early.create('/app/kept', X);
  await docker('pause', ...others.map(containerOf));
  void early.create('/app/ghost', X).catch(() => undefined);
  const search = ['exec', containerOf(leader), 'grep', '-rac', '/app/ghost', '/datalog'];
  await expect.poll(() => docker(...search), LONG_POLL).toContain(':1');
  await docker('kill', ...members.map(containerOf));
  void early.close().catch(() => undefined);

  await docker('start', ...others.map(containerOf));
  await expect.poll(async () => (await typing.type(`zkd znode get /app ${target}`)).exitCode, LONG_POLL).toBe(0);
  await run(`zkd znode create /app/missed x ${target}`);
  await run(`zkd znode rm /app/kept --yes ${target}`);
  await run(`zkd cluster up ${name}`);
  const late = await connect(cluster.connect);
  const { mzxid } = await late.set('/app', X);
  await late.close();

  const alone = await typing.type(
    `zkd znode history /app --recursive --from-container ${containerOf(leader)}:/datalog`,
  );
  expect(alone).toMatchObject({ exitCode: 9, stdout: expect.stringContaining('/app/ghost') as string });
  expect(alone.output).toContain('may never have been committed');

  const changes = async (): Promise<string[] | null> =>
    (await run(`zkd znode history /app --recursive ${target}`)).match(/\w+ \/app\S*/g);
  const expected = ['created /app', 'created /app/kept', 'created /app/missed', 'deleted /app/kept', 'changed /app'];
  expect(await changes()).toEqual(expected);

  // The former leader is now the only follower, and so is read first.
  const status = JSON.parse(await run(`zkd cluster status ${name} --json`)) as UpDocument;
  const spare =
    status.cluster?.members.find(({ id, mode }) => id !== leader.id && mode === 'follower') ?? expect.unreachable();
  await run(`zkd cluster stop ${name} --member ${spare.id}`);
  expect(await changes()).toEqual(expected);

  // Without later snapshots, a restore needs the logs of both members. The temporary server compares the digests.
  for (const member of members.filter(({ id }) => id !== spare.id))
    await docker('exec', containerOf(member), 'sh', '-c', 'rm -f /data/version-2/snapshot.[1-9]*');
  const copy = ensembles.name();
  await run(`zkd cluster restore ${copy} --from-cluster ${name} --before ${mzxid} --size 1 --heap 64m`);
  expect(await run(`zkd znode ls /app --cluster ${copy}`)).toBe('missed');
});

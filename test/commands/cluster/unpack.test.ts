import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { formatLog, LogReader } from '../../../src/zookeeper/files/transaction-log.js';
import {
  flipped,
  logOf,
  snapshotOf,
  START_MS,
  stepsOf,
  writeFolder,
  type Files,
  type Step,
} from '../../support/data-files.js';
import { creationsOf, KAFKA_ZNODES, partitionState } from '../../support/application-znodes.js';
import { runCommand, runJson } from '../../support/run-command.js';
import { SAMPLE_BACKUP } from '../../support/worlds/backup-world.js';

const FIRST = 0x1_0000_0001n;
const client = stepsOf(7n);

let root: string;
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'zkd-unpack-'));
  return () => rm(root, { recursive: true });
});

const at = (path: string): string => join(root, path);
const unpack = (...argv: string[]) =>
  runJson('cluster:unpack', [...argv, '--data-dir', at('out')], new Error('No engine'));
const list = (folder: string): Promise<string[]> => readdir(at(`${folder}/version-2`));
const withLog = (log: Buffer): Files => ({ 'snapshot.0': snapshotOf(''), 'log.100000001': log });
const withWrites = (count: number): Files => withLog(logOf(FIRST, count));
const damagedAtEnd = (log: Buffer): Buffer => flipped(log, 8 * (log.lastIndexOf('B') - 1));

/** Returns the files of a server that was emptied, and has counted from the first zxid again a day later. */
const startedOver = (steps: readonly Step[]): Files =>
  withLog(
    formatLog(steps.map((step, index) => ({ ...step, zxid: FIRST + BigInt(index), timeMs: START_MS + 86_400_000 }))),
  );

/** Writes a folder for each server, and returns the flags that name them. */
async function copies(servers: Readonly<Record<string, Files>>, flag = '--from-dir'): Promise<string[]> {
  for (const [name, files] of Object.entries(servers)) {
    for (const folder of ['data', 'datalog']) await mkdir(at(`${name}/${folder}`), { recursive: true });
    await writeFolder(at(`${name}/data`), files);
  }
  return Object.keys(servers).flatMap((name) => [flag, at(name)]);
}

async function readLog(name: string) {
  const reader = new LogReader(name);
  const transactions = reader.push(await readFile(at(`out/version-2/${name}`)));
  expect(reader.finish().kind).toBe('bare');
  return transactions;
}

async function expectRejection(argv: readonly string[], error: object): Promise<void> {
  expect((await unpack(...argv)).document).toMatchObject({ error });
  expect(existsSync(at('out'))).toBe(false);
}

describe('unpacking a backup', () => {
  it('puts the snapshot and the logs into separate folders, without an engine', async () => {
    expect(await unpack(SAMPLE_BACKUP, '--data-log-dir', at('logs'))).toMatchObject({ exitCode: 0, openings: [] });
    expect((await list('out')).join()).toMatch(/^snapshot\.\w+$/);
    expect((await list('logs')).join()).toMatch(/^log\.\w+(,log\.\w+)+$/);
  });

  it('exceeds the epoch of the replaced servers, and reports their writes', async () => {
    const old = { 'log.900000005': logOf(0x9_0000_0005n, 2), acceptedEpoch: Buffer.from('900000000') };
    const { document } = await unpack(SAMPLE_BACKUP, ...(await copies({ old }, '--replaces')));
    expect(document['epoch']).toBeGreaterThan(900_000_000);
    expect(document['losses']).toEqual([expect.stringContaining('0x900000006')]);
  });

  it('reports the loss of later writes although the replaced servers are empty', async () => {
    const argv = [SAMPLE_BACKUP, '--data-dir', at('out'), ...(await copies({ emptied: {} }, '--replaces'))];
    const { stdout } = await runCommand('cluster:unpack', argv, new Error('No engine'));
    expect(stdout).toContain('loss: any writes after that point');
  });

  it.each<[boolean, string, Record<string, Files>]>([
    [true, 'are not passed', {}],
    [true, 'are empty', { emptied: {} }],
    [true, 'have started over', { young: withWrites(1) }],
    [false, 'have later writes', { emptied: {}, old: { 'log.900000005': logOf(0x9_0000_0005n, 2) } }],
  ])('warns about fencing tokens (%s) if the replaced servers %s', async (warns, _, servers) => {
    const { stderr } = await unpack(SAMPLE_BACKUP, ...(await copies(servers, '--replaces')));
    expect(stderr.includes('fencing tokens can go back')).toBe(warns);
  });

  it('explains what a killed run has left', async () => {
    await mkdir(at('out/version-2.partial'), { recursive: true });
    expect(JSON.stringify((await unpack(SAMPLE_BACKUP)).document)).toContain('incomplete data');
  });

  it('writes nothing in a dry run', async () => {
    expect((await unpack(SAMPLE_BACKUP, '--dry-run')).document).toMatchObject({ dryRun: true });
    expect(await readdir(root)).toEqual([]);
  });

  it('rejects a truncated backup', async () => {
    await writeFile(at('half.tar.gz'), (await readFile(SAMPLE_BACKUP)).subarray(0, 400));
    await expectRejection([at('half.tar.gz')], { code: 'usage' });
  });

  it('rejects a folder that is not empty', async () => {
    await writeFolder(at('logs/version-2'), withWrites(1));
    await expectRejection([SAMPLE_BACKUP, '--data-log-dir', at('logs')], { code: 'conflict' });
  });

  it('rejects older servers', () => expectRejection([SAMPLE_BACKUP, '--server-version', '3.6.4'], { code: 'refused' }));
});

describe('unpacking the copies of servers', () => {
  it('uses the longest history, and closes its sessions in the new epoch', async () => {
    const best = withLog(logOf(FIRST, [client.open(), client.create('/a'), client.create('/b')]));
    const { document } = await unpack(...(await copies({ empty: {}, behind: withWrites(2), best })));
    expect(document).toMatchObject({ source: at('best'), zxid: '0x100000003', losses: [] });
    expect(await readLog('log.100000001')).toHaveLength(3);
    const restoreLog = await readLog(`log.${Number(document['epoch']).toString(16)}00000001`);
    expect(restoreLog.map(({ session }) => session)).toEqual([0n, 7n]);
  });

  it('prefers an intact copy to an equal one that is damaged, and mentions the damage', async () => {
    const flags = await copies({ damaged: withLog(damagedAtEnd(logOf(FIRST, 4))), intact: withWrites(3) });
    const losses = [expect.stringContaining(at('damaged')) as string];
    expect((await unpack(...flags)).document).toMatchObject({ source: at('intact'), losses });
  });

  it('uses the intact part of a damaged copy only with consent', async () => {
    const flags = await copies({ damaged: withLog(damagedAtEnd(logOf(FIRST, 4))), behind: withWrites(1) });
    await expectRejection(flags, { details: { override: '--accept-data-loss' } });
    await unpack(...flags, '--accept-data-loss');
    expect(await readLog('log.100000001')).toHaveLength(3);
  });

  it('continues the snapshot of one server with the logs of another', async () => {
    const snapshot = { 'snapshot.100000005': snapshotOf('5', { mzxid: FIRST + 4n }) };
    const { document } = await unpack(...(await copies({ snapshot, logs: { 'log.100000004': logOf(FIRST + 3n, 6) } })));
    expect(document).toMatchObject({ source: at('snapshot'), logsFrom: at('logs'), zxid: '0x100000009' });
  });

  it('stops at --before, and reports the later writes', async () => {
    const { document } = await unpack(...(await copies({ only: withWrites(5) })), '--before', '0x100000003');
    expect(document['losses']).toEqual([expect.stringContaining('0x100000005')]);
    expect(await readLog('log.100000001')).toHaveLength(2);
  });

  it('ignores the higher zxid of an emptied server that has only opened sessions', async () => {
    const emptied = startedOver([1n, 2n, 3n, 4n].map((session) => stepsOf(session).open()));
    const { document } = await unpack(...(await copies({ emptied, survivor: withWrites(2) })));
    expect(document).toMatchObject({ source: at('survivor'), losses: [] });
  });

  it.each<[string, Files]>([
    ['lower zxids', withWrites(1)],
    ['higher zxids', withWrites(9)],
    ['purged logs', { 'snapshot.500000004': snapshotOf(''), 'log.500000005': logOf(0x5_0000_0005n, 2) }],
  ])(
    'lets the user choose between new writes on an emptied server and a survivor with %s',
    async (_title, survivor) => {
      const flags = await copies({ emptied: startedOver([client.open(), client.create('/new')]), survivor });
      await expectRejection([...flags, '--accept-data-loss'], { details: { override: '--choose' } });
      const { document } = await unpack(...flags, '--choose', at('survivor'));
      expect(document).toMatchObject({ source: at('survivor'), losses: [expect.stringContaining(at('emptied'))] });
    },
  );

  it('names a setting that the data needs, and rejects servers that have another value', async () => {
    const flags = await copies({ only: withLog(logOf(FIRST, [client.createTtl('/ttl')])) });
    await expectRejection([...flags, '--set', 'extendedTypesEnabled=false'], { code: 'refused' });
    expect((await unpack(...flags)).document).toMatchObject({ requiredSettings: ['extendedTypesEnabled=true'] });
  });

  it('rejects copies without data', async () =>
    expectRejection(await copies({ a: {}, b: { 'snapshot.0': snapshotOf('') } }), { code: 'refused' }));
});

describe('unpacking copies whose next epoch has left out some writes', () => {
  const SECOND = 0x2_0000_0001n;
  const continued: Files = { ...withWrites(2), 'log.200000001': logOf(SECOND, 3) };
  const rejoined = (tail: number): Files => ({
    ...withWrites(2 + tail),
    'snapshot.200000002': snapshotOf('', { mzxid: SECOND + 1n }),
    'log.200000003': logOf(SECOND + 2n, 8),
  });

  it('continues after a failover, and names the branch with the dropped writes', async () => {
    const flags = await copies({ continued, rejoined: rejoined(2) });
    const choice = `${at('rejoined')}@0x100000004`;
    const expected = { source: at('rejoined'), zxid: '0x20000000a', losses: [] };
    const { document } = await unpack(...flags, '--dry-run');
    expect(document).toMatchObject({ ...expected, omitted: [{ kind: 'dropped', count: 2, choice }] });
    expect((await unpack(...flags, '--dry-run', '--choose', at('rejoined'))).document).toMatchObject(expected);
    const chosen = await unpack(...flags, '--choose', choice, '--accept-data-loss');
    expect(chosen.document).toMatchObject({ zxid: '0x100000004', omitted: [{ count: 3 }, { count: 8 }] });
    expect(await readLog('log.100000001')).toHaveLength(4);
  });

  it('prints a command that lists the dropped writes without an error about the gap after them', async () => {
    const { document } = await unpack(...(await copies({ continued, rejoined: rejoined(2) })));
    const [{ listCommand }] = document['omitted'] as [{ listCommand: string }];
    const { stdout, exitCode } = await runCommand(
      'znode:history',
      listCommand.split(' ').slice(3),
      new Error('No engine'),
    );
    expect([stdout.match(/changed/g)?.length, exitCode]).toEqual([2, 0]);
  });

  it('lists both branches of a server after a loss, and can use each', async () => {
    const flags = [...(await copies({ continued, rejoined: rejoined(100) })), '--accept-data-loss'];
    const choices = [`${at('rejoined')}@0x100000066`, `${at('rejoined')}@0x20000000a`];
    const message = expect.stringMatching(
      /: 100 writes from .*, on \S+rejoined\n.*: 10 writes .*continued, \S+rejoined$/,
    ) as string;
    await expectRejection(flags, { message, details: { choices } });
    const zxids = [];
    for (const selection of [...choices.map((choice) => ['--choose', choice]), ['--before', '0x100000050']])
      zxids.push((await unpack(...flags, ...selection, '--dry-run')).document['zxid']);
    expect(zxids).toEqual(['0x100000066', '0x20000000a', '0x10000004f']);
  });

  it('warns if a bare name selects other data than its server would load', async () => {
    const flags = [...(await copies({ continued, rejoined: rejoined(100) })), '--dry-run', '--choose'];
    expect((await unpack(...flags, at('rejoined'))).stderr).toContain(`which is ${at('rejoined')}@0x20000000a`);
    expect((await unpack(...flags, `${at('rejoined')}@0x100000066`)).stderr).not.toContain('selects');
  });

  it('states the writes of two copies once if one has a part of those of the other', async () => {
    const folders = await copies({ continued, early: rejoined(90), late: rejoined(100) });
    const { document } = await unpack(...folders, '--dry-run', '--choose', `${at('late')}@0x20000000a`);
    expect(document['losses']).toEqual([expect.stringContaining('late has 100 writes')]);
  });

  it('suggests commands that succeed', async () => {
    const flags = await copies({ continued, rejoined: rejoined(100) });
    const { suggestions } = (await unpack(...flags)).document['error'] as { suggestions: string[] };
    const added = suggestions.map((text) => text.replace(/.*run the same command with /, '').split(' '));
    for (const choice of added) expect((await unpack(...flags, ...choice)).exitCode).toBe(0);
    expect(added).toHaveLength(2);
  });

  it('needs no other consent for the name of a branch, and rejects a name that fits none or both', async () => {
    const flags = [...(await copies({ continued, rejoined: rejoined(100) })), '--dry-run', '--choose'];
    const exitCodes = [];
    for (const zxid of ['0x20000000a', '0x20000000', '0x100000001'])
      exitCodes.push((await unpack(...flags, `${at('rejoined')}@${zxid}`)).exitCode);
    expect(exitCodes).toEqual([0, 12, 12]);
  });

  it('measures the tail with the settings of the servers', async () => {
    const flags = await copies({ continued, rejoined: rejoined(8) });
    await expectRejection([...flags, '--set', 'tickTime=500', '--set', 'syncLimit=4'], {
      details: { override: '--choose' },
    });
  });

  it('recognises an observer by its myid and the members in its snapshot', async () => {
    const config = 'server.1=a:1:2:participant\nserver.4=d:1:2:observer\nversion=0';
    const observer = { ...withWrites(3), 'snapshot.0': snapshotOf(config, { path: '/zookeeper/config' }) };
    const flags = await copies({ continued, observer });
    const exitCodes = [];
    for (const id of ['1', '4']) {
      await writeFile(at('observer/data/myid'), id);
      exitCodes.push((await unpack(...flags, '--dry-run')).exitCode);
    }
    expect(exitCodes).toEqual([0, 12]);
  });
});

it('a loss is stated once if one server has its log, and another one only a snapshot of it', async () => {
  const logged = withWrites(9);
  const synced = { ...withWrites(2), 'snapshot.100000009': snapshotOf('', { mzxid: FIRST + 8n }) };
  const flags = await copies({ old: withWrites(2), logged, synced });
  const { document } = await unpack(...flags, '--choose', at('old'), '--accept-data-loss');
  expect(document['losses']).toEqual([expect.stringContaining('has 7 writes')]);
});

describe('unpacking a log with one wrong byte', () => {
  const log = logOf(FIRST, 40);
  const damaged = withLog(flipped(log, 8 * log.indexOf(String(FIRST + 9n))));

  it('counts the lost writes behind the damage, and prints a command that lists them', async () => {
    const argv = [...(await copies({ damaged })), '--accept-data-loss', '--data-dir', at('out')];
    const { stdout } = await runCommand('cluster:unpack', argv, new Error('No engine'));
    expect(stdout).toMatch(/^loss: \S+ has at least 30 writes from .* to 2023-11-14T22:13:53Z \(0x100000028\)/m);
    const [, command = ''] = /^to list them: zkd znode history (.*)$/m.exec(stdout) ?? [];
    const listing = await runCommand('znode:history', command.split(' '), new Error('No engine'));
    expect(listing.stdout.match(/changed/g)).toHaveLength(30);
  });

  it('counts a write that is in several copies once', async () => {
    const later = withLog(flipped(log, 8 * log.indexOf(String(FIRST + 19n))));
    const { document } = await unpack(...(await copies({ damaged, later })), '--accept-data-loss');
    expect((document['losses'] as string[]).at(-1)).toMatch(/^in total, at least 21 writes /);
  });

  it('reports no loss if another copy has all of its writes', async () => {
    expect((await unpack(...(await copies({ damaged, intact: withLog(log) })))).document).toMatchObject({ losses: [] });
  });
});

describe('unpacking the data of Kafka', () => {
  const creations = creationsOf(KAFKA_ZNODES);
  const election = client.set('/brokers/topics/orders/partitions/0/state', partitionState(5, 2));
  const withKafka = (...later: Step[]): Files => withLog(logOf(FIRST, [...creations, ...later]));

  async function unpackOver(replaced: Readonly<Record<string, Files>>): Promise<string> {
    const flags = [...(await copies({ backup: withKafka() })), ...(await copies(replaced, '--replaces'))];
    return (await unpack(...flags, '--dry-run')).stderr;
  }

  it('names the topics that a server has changed since', async () => {
    const stderr = await unpackOver({ a: withKafka(), b: withKafka(election) });
    expect(stderr).toContain('may set back Kafka\'s metadata of topic "orders"');
  });

  it('names a topic whose request for deletion comes back', async () => {
    const request = client.create('/admin/delete_topics/orders');
    const backup = await copies({ backup: withKafka(request) });
    const replaced = await copies(
      { a: withKafka(request, client.delete('/admin/delete_topics/orders')) },
      '--replaces',
    );
    expect((await unpack(...backup, ...replaced, '--dry-run')).stderr).toContain('makes Kafka delete topic "orders"');
  });

  it('does not warn if the servers have only other writes', async () => {
    expect(await unpackOver({ a: withKafka(client.create('/other')) })).not.toContain('Kafka');
  });

  it('warns if damage hides the last writes of a server', async () => {
    const stderr = await unpackOver({ a: withLog(damagedAtEnd(logOf(FIRST, [...creations, election]))) });
    expect(stderr).toContain('may be older than what Kafka has last written');
  });
});

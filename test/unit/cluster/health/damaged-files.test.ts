import { describe, expect, it } from 'vitest';
import type { Engine } from '../../../../src/engine/index.js';
import { listRunningFiles, missingFiles } from '../../../../src/cluster/observe/files/running-files.js';

const SEAL = '\0\0\0\x01/';
const ZEROS = '\0\0\0\0';

interface Disk {
  /** The first bytes of each log, and the last bytes of each snapshot. */
  readonly files: Readonly<Record<string, string>>;
  readonly open?: string;
  readonly emptied?: string;
}

const pathOf = (name: string): string => `/${name.startsWith('log') ? 'datalog' : 'data'}/version-2/${name}`;

/** Formats what the script prints. */
function formatListing({ files, open, emptied }: Disk): Buffer {
  const entries = Object.entries(files);
  const lines = [
    'process a',
    'time 1',
    ...entries.filter(([, bytes]) => bytes !== '').map(([name]) => `file ${name}`),
    ...(emptied ? [`emptied ${emptied}`] : []),
    ...entries.map(([name, bytes]) => `==> ${pathOf(name)} <==\n${bytes}`),
    '==> end',
    ...(open ? [`l-wx------ 1 zookeeper zookeeper 64 Dec 28 06:57 47 -> ${pathOf(open)}`] : []),
  ];
  return Buffer.from(lines.join('\n'), 'latin1');
}

/** Returns the unusable files of a member whose listings show these states, and fails on any additional listing. */
async function findUnusable(...states: Disk[]): Promise<string[] | undefined> {
  const engine = { exec: () => Promise.resolve({ stdout: formatListing(states.shift() as Disk) }) };
  const files = await listRunningFiles(engine as unknown as Engine, 'member');
  return files && missingFiles(files, undefined);
}

describe('the check of a running member', () => {
  it.each<[string, Disk]>([
    ['intact files', { files: { 'snapshot.0': SEAL, 'log.1': 'ZKLG' }, open: 'log.1' }],
    ['a log without a header yet', { files: { 'snapshot.0': SEAL, 'log.1': 'ZKLG', 'log.9': '' }, open: 'log.9' }],
    ['a snapshot in progress', { files: { 'snapshot.0': SEAL, 'snapshot.8': 'abcde' }, open: 'snapshot.8' }],
    ['a compressed snapshot', { files: { 'snapshot.0.gz': '\xff\n\xc3\0\0', 'log.1': 'ZKLG' } }],
    [
      'damaged files that the server would not open',
      { files: { 'snapshot.0': 'abcde', 'snapshot.9': SEAL, 'log.1': ZEROS, 'log.8': 'ZKLG' } },
    ],
  ])('accepts %s', async (_, disk) => {
    expect(await findUnusable(disk)).toEqual([]);
  });

  it.each<[string, Disk]>([
    ['was emptied', { files: { 'snapshot.0': SEAL, 'log.1': '' }, open: 'log.1', emptied: 'log.1' }],
    ['was emptied and written again', { files: { 'snapshot.0': SEAL, 'log.1': ZEROS }, open: 'log.1' }],
    ['is empty and not the newest', { files: { 'snapshot.0': SEAL, 'log.1': '', 'log.200000001': 'ZKLG' } }],
    ['is damaged and precedes the snapshot', { files: { 'snapshot.8': SEAL, 'log.1': ZEROS, 'log.9': 'ZKLG' } }],
  ])('reports a log that %s', async (_, disk) => {
    expect(await findUnusable(disk)).toEqual(['log.1']);
  });

  it('reports a truncated snapshot only if a second listing confirms it', async () => {
    const truncated: Disk = { files: { 'snapshot.0': '\xff\n\xc3\0\0' } };
    expect(await findUnusable(truncated, truncated)).toEqual(['all snapshots']);
    expect(await findUnusable(truncated, { files: { 'snapshot.0': SEAL } })).toEqual([]);
  });
});

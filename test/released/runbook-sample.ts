/** Recreates the runbooks that a release has written, and the work folder of the one that was killed. */
import { copyFile, cp, mkdir, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gunzipSync } from 'node:zlib';
import { expect } from 'vitest';
import { asShellWord } from '../../src/runtime/text/encode-text.js';
import { openSession, parseConnectString } from '../../src/zookeeper/index.js';
import type { Release } from './releases.js';
import { listSampleFiles, readSample, type Replacements } from './samples.js';

export const RUNBOOKS = [
  'containers-rescue',
  'containers-restore',
  'hosts-rescue',
  'hosts-restore',
  'kubernetes-rescue',
  'kubernetes-restore',
] as const;
export type RunbookName = (typeof RUNBOOKS)[number] | 'remote-rescue';

const CURRENT_ZKD = [process.execPath, fileURLToPath(new URL('../../bin/run.js', import.meta.url))];

/** A file, a link or a folder. */
interface WorkEntry {
  readonly path: string;
  readonly text?: string;
  readonly gzip?: string;
  readonly link?: string;
}

interface InterruptedRunbook {
  /** The acknowledged znodes by path, in the order of their creation. */
  readonly ledger: Readonly<Record<string, { readonly text: string; readonly stat: object }>>;
  readonly work: readonly WorkEntry[];
}

export const readInterruptedRunbook = (release: Release, replacements: Replacements = {}): InterruptedRunbook =>
  JSON.parse(readSample(`${release}/interrupted-runbook.json`, replacements)) as InterruptedRunbook;

/** Returns a runbook as if it had been written in `folder`, before an upgrade to the current zkd. */
export function readRunbook(release: Release, name: RunbookName, folder: string, own: Replacements = {}): string {
  return readSample(`${release}/runbooks/${name}.sh.txt`, own)
    .replace('/path-of-node /folder-of-zkd/bin/run.js', () => CURRENT_ZKD.map(asShellWord).join(' '))
    .replaceAll('/folder-of-the-runbook', () => asShellWord(folder));
}

/** Recreates the work folder of the killed runbook in `folder`, and returns its path. */
export async function recreateWorkFolder(release: Release, folder: string, own: Replacements = {}): Promise<string> {
  const { work } = readInterruptedRunbook(release, own);
  const workFolder = join(folder, work[0]?.path.split('/')[0] ?? '');
  await mkdir(workFolder);
  for (const { path, text, gzip, link } of work) {
    const file = join(folder, path);
    const content = gzip === undefined ? text : gunzipSync(Buffer.from(gzip, 'base64'));
    if (link !== undefined) await symlink(link, file);
    else if (content === undefined) await mkdir(file);
    else await writeFile(file, content);
  }
  return workFolder;
}

/**
 * Creates the backup and the copy of a server that the runbooks for a restore read. Both have the writes of the ledger.
 * Returns the folder with the copies of all three servers.
 */
export async function recreateRestoreSources(release: Release, folder: string): Promise<string> {
  const [backup = ''] = listSampleFiles(`${release}/unconfirmed-backup`);
  await copyFile(backup, join(folder, 'night.tar.gz'));
  const copies = join(await recreateWorkFolder(release, folder), 'stopped');
  await cp(join(copies, 'oldplain-3'), join(folder, 'copy'), { recursive: true });
  return copies;
}

/**
 * Checks that each server has exactly the first `count` znodes of the sample's ledger, with their versions and zxids.
 * The ephemeral znode of the sample must have ended with its session.
 */
export async function expectSampleLedger(release: Release, addresses: readonly string[], count = 3): Promise<void> {
  const nodes = Object.entries(readInterruptedRunbook(release).ledger).slice(0, count);
  for (const address of addresses) {
    const session = await openSession({ servers: parseConnectString(address).servers, timeoutMs: 60_000 });
    try {
      const paths = (await session.children('/')).children.map((name) => `/${name}`);
      expect(paths.toSorted(), address).toEqual([...nodes.map(([path]) => path), '/zookeeper']);
      for (const [path, { text, stat }] of nodes)
        expect(await session.get(path), `${path} on ${address}`).toEqual({ data: Buffer.from(text), stat });
    } finally {
      await session.close();
    }
  }
}

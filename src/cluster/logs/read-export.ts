/** Reads the logs and the engine's events from a folder of `logs --export`. */
import { open, readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { hasSystemCode, messageOf, ZkdError } from '../../errors.js';
import type { EngineLine } from './engine-lines.js';
import type { MemberLine } from '../../servers/log-streams/index.js';
import { logIgnoredError } from '../../runtime/ignore-error.js';

export const EVENTS_FILE = 'events.txt';

export const formatEngineLine = ({ time, member, kind, text }: EngineLine): string =>
  `${time} ${member} ${kind} ${text}\n`;

/**
 * Reads the engine's events. Returns an empty list if the export has no events file. If the file cannot be read, warns
 * and also returns an empty list.
 */
export async function readExportedEvents(folder: string, warn: (text: string) => void): Promise<EngineLine[]> {
  let content: string;
  try {
    content = await readFile(join(folder, EVENTS_FILE), 'utf8');
  } catch (error) {
    if (hasSystemCode(error, 'ENOENT')) logIgnoredError('Earlier releases did not export events', error);
    else warn(`The engine's events cannot be read: ${messageOf(error)}`);
    return [];
  }
  const matches = content.matchAll(/^(\S+Z) (\d+) (fault|container) (.+)$/gm);
  return Array.from(matches, ([, time = '', member, kind, text = '']) => ({
    time,
    member: Number(member),
    kind: kind as EngineLine['kind'],
    text,
  }));
}

/** Yields the log lines in batches, one member after another. A log that cannot be read causes a warning. */
export async function* readExportedLogs(
  folder: string,
  warn: (text: string) => void,
): AsyncGenerator<MemberLine[], void, undefined> {
  for (const name of await listMemberFolders(folder)) {
    try {
      yield* readLog(join(folder, name, 'log.txt'), Number(name.slice('member-'.length)));
    } catch (error) {
      warn(`The log of ${name} cannot be read: ${messageOf(error)}`);
    }
  }
}

/** Returns the names of the members' subfolders. Rejects with `usage` if `folder` is unreadable or not an export. */
async function listMemberFolders(folder: string): Promise<string[]> {
  const entries = await readdir(folder).catch((error: unknown) => {
    if (hasSystemCode(error, 'ENOENT', 'ENOTDIR')) throw notAnExportError(folder);
    throw new ZkdError('usage', `Folder ${JSON.stringify(folder)} cannot be read: ${messageOf(error)}`, {
      cause: error,
    });
  });
  const names = entries.filter((name) => /^member-\d+$/.test(name));
  if (names.length === 0) throw notAnExportError(folder);
  return names;
}

const notAnExportError = (folder: string): ZkdError =>
  new ZkdError('usage', `${JSON.stringify(folder)} is not a folder written by "zkd cluster logs --export"`);

async function* readLog(file: string, member: number): AsyncGenerator<MemberLine[], void, undefined> {
  let rest = '';
  const parse = (text: string): MemberLine[] => {
    const pattern = /^(\S+Z) std(?:out|err) (.*)$/gm;
    const lines: MemberLine[] = [];
    // This is much faster than `matchAll`, and a log has hundreds of thousands of lines.
    for (let match = pattern.exec(text); match !== null; match = pattern.exec(text))
      lines.push({ time: match[1] ?? '', member, stream: 'stdout', line: match[2] ?? '' });
    return lines;
  };
  for await (const piece of (await open(file)).createReadStream({ encoding: 'utf8' }) as AsyncIterable<string>) {
    const text = rest + piece;
    const end = text.lastIndexOf('\n') + 1;
    rest = text.slice(end);
    yield parse(text.slice(0, end));
  }
  yield parse(rest);
}

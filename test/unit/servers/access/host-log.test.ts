/** Reads a log file through a real shell. A fake `timeout` replaces the script that finds the file. */
// @module-tag linux
import { appendFile, mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  collectLog,
  createLogCursor,
  HostAccess,
  requireAvailable,
  type LogOptions,
} from '../../../../src/servers/access/index.js';

const at = (second: number, text: string): string => `2026-01-01 02:00:0${second},500 - ${text}\n`;

async function createHost(content: string | undefined) {
  const folder = await mkdtemp(join(tmpdir(), 'zkdtest-host-'));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  const path = join(folder, "the server's.log");
  const facts = [
    'pid=1',
    'journal denied=yes',
    'unit=zk.service',
    'now=0',
    'zone=+0200',
    content === undefined ? '' : `log=${path}`,
  ];
  await writeFile(join(folder, 'bash'), `#!/bin/sh\ncat <<"EOF"\n${facts.join('\n')}\nEOF\n`, { mode: 0o755 });
  await writeFile(path, content ?? '');
  const server = new HostAccess('env', { host: 'zk1', port: 2181 }, { PATH: `${folder}:/usr/bin:/bin` });
  const cursor = createLogCursor();
  const read = async (options: LogOptions = {}) =>
    requireAvailable(await collectLog(server.streamLog(cursor, { ...options, signal: new AbortController().signal })));
  const readTexts = async (options?: LogOptions) => (await read(options)).map(({ line }) => line.split(' - ').at(-1));
  return { path, server, read, readTexts };
}

describe('the log file of a host', () => {
  it("has times in UTC, and a line without one gets its neighbour's", async () => {
    const { read } = await createHost(`Using config\n${at(1, 'a')}\tat frame\n${at(2, 'b')}`);
    const times = [1, 1, 1, 2].map((second) => `2026-01-01T00:00:0${second}.500000000Z`);
    expect((await read()).map(({ time }) => time)).toEqual(times);
  });

  it('can be limited by a count and by a time', async () => {
    const content = at(1, 'a') + at(2, 'ü') + at(3, 'c');
    expect(await (await createHost(content)).readTexts({ tail: 2 })).toEqual(['ü', 'c']);
    expect(await (await createHost(content)).readTexts({ since: '2026-01-01T00:00:03.000000000Z' })).toEqual(['c']);
  });

  it('yields each line once, across a partial line, a rotation and a truncation', async () => {
    const { path, readTexts } = await createHost(`${at(1, 'a')}hal`);
    expect(await readTexts()).toEqual(['a']);
    await appendFile(path, `f\n${at(1, 'b')}`);
    await rename(path, `${path}.1`);
    await writeFile(path, at(2, 'longer'));
    expect(await readTexts()).toEqual(['half', 'b', 'longer']);
    await writeFile(path, at(3, 'c'));
    expect(await readTexts()).toEqual(['c']);
  });

  it('is replaced by a command for the journal if there is none', async () => {
    const { server } = await createHost(undefined);
    expect(await server.readLog()).toMatchObject({
      fix: expect.stringMatching(/journalctl --unit zk\.service .* \| zkd doctor --log -$/) as string,
    });
  });
});

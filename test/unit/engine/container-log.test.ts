/** Tests the reading of a container's log against the responses of several engines. */
import { Readable } from 'node:stream';
import { describe, expect, it } from 'vitest';
import { DockerClient } from '../../../src/engine/docker/client.js';
import { readContainerLog } from '../../../src/engine/docker/container-log.js';
import { readLogLines } from '../../../src/engine/docker/log-lines.js';
import { readLogFrom, type Engine, type LogLine, type LogOptions } from '../../../src/engine/index.js';
import { LogPosition } from '../../../src/runtime/text/log-position.js';

type Entry = readonly [time: string, text: string, stream?: 1 | 2];

const at = (ms: number): string => new Date(Date.UTC(2026, 0, 1) + ms).toISOString().replace('Z', '000001Z');
const numbered = (count: number): Entry[] => Array.from({ length: count }, (_, index) => [at(index), `${index}\n`]);

function toFrame([time, text, stream = 1]: Entry): Buffer {
  const frame = Buffer.concat([Buffer.alloc(8), Buffer.from(`${time} ${text}`)]);
  frame[0] = stream;
  frame.writeUInt32BE(frame.length - 8, 4);
  return frame;
}

async function collect(lines: AsyncIterable<LogLine>): Promise<string[]> {
  const texts: string[] = [];
  for await (const { line } of lines) texts.push(line);
  return texts;
}

/** Returns a reader for a log that may grow. As in Docker 24, `since` ends at the first match. */
function open(log: readonly Entry[], podmanVersion?: string) {
  const tails: (number | undefined)[] = [];
  const docker = new DockerClient(async ({ path, options }) => {
    if (!path.endsWith('/logs')) return { Config: { Tty: false } };
    const { tail, since = 0 } = options as { tail?: number; since?: string };
    tails.push(tail);
    const entries = log.slice(-(tail ?? log.length));
    const start = entries.findIndex(([time]) => Date.parse(time) / 1000 >= Number(since));
    return Readable.from(start === -1 ? [] : entries.slice(start).map(toFrame));
  }, podmanVersion);
  const engine = {
    logs: (id: string, options: LogOptions) => readContainerLog(docker, id, options),
  } as unknown as Engine;
  const position = new LogPosition();
  return { tails, read: (options: LogOptions = {}) => collect(readLogFrom(engine, 'web', position, options)) };
}

describe('a log that is read again', () => {
  it('is not decoded from its start', async () => {
    const log = numbered(2000);
    const { read, tails } = open(log);
    expect(await read({ tail: 1 })).toEqual(['1999']);
    log.push([at(2000), 'new\n']);
    expect(await read({ follow: true })).toEqual(['new']);
    expect(tails).not.toContain(undefined);
  });

  it('is not continued with a tail on podman, which loses lines after one', async () => {
    const { read, tails } = open(numbered(3), '5.8.2');
    await read();
    await read({ follow: true });
    expect(tails).toEqual([undefined, undefined]);
  });

  it('has no rest of a line that podman has stored in parts on both sides of `since`', async () => {
    const log: Entry[] = [
      [at(0), 'loading'],
      [at(5000), ' done\n'],
      [at(5000), 'ready\n'],
    ];
    const { read } = open(log, '5.8.2');
    expect(await read({ since: at(3000) })).toEqual(['ready']);
    log.push([at(5000), 'new\n']);
    expect(await read({ follow: true })).toEqual(['new']);
  });

  it('loses nothing if more lines have arrived than the first tail holds', async () => {
    const log = numbered(10);
    const { read } = open(log);
    await read();
    log.push(...numbered(1500).slice(10));
    expect(await read()).toHaveLength(1490);
  });

  it('neither repeats nor loses lines whose times go backwards', async () => {
    const log: Entry[] = [...numbered(3), [at(9000), 'late\n'], [at(5000), 'early\n', 2]];
    const { read } = open(log);
    await read();
    expect(await read()).toEqual([]);
    log.push([at(4000), 'earlier\n']);
    expect(await read()).toEqual(['earlier']);
  });

  it('continues after a rotation has removed the last known line', async () => {
    const log = numbered(3);
    const { read } = open(log);
    await read();
    log.splice(0, 3, [at(9000), 'new\n', 2]);
    expect(await read()).toEqual(['new']);
  });

  it('counts the equal lines before a tail that have its time', async () => {
    const ping: Entry = ['2026-01-01T05:30:00+05:30', 'ping\n'];
    const log = Array.from({ length: 300 }, () => ping);
    const { read } = open(log, '5.4.2');
    expect(await read({ tail: 2 })).toHaveLength(2);
    log.push(ping);
    expect(await read()).toHaveLength(1);
  });
});

describe('the log of a terminal', () => {
  const parse = (...chunks: string[]) => collect(readLogLines(Readable.from(chunks.map((text) => Buffer.from(text)))));

  it("keeps a program's own times", async () => {
    expect(await parse(`${at(5)} ${at(4)} started\r\n`)).toEqual([`${at(4)} started`]);
  });

  /** Reads a log whose container was last started at `startedAt`. */
  async function read(log: readonly Entry[], startedAt: string): Promise<{ lines: string[]; requests: number }> {
    let requests = 0;
    const docker = new DockerClient(async ({ path, options }) => {
      requests += 1;
      if (!path.endsWith('/logs')) return { State: { StartedAt: startedAt } };
      const { since = 0 } = options as { since?: string };
      const entries = log.filter(([time]) => Date.parse(time) >= Math.round(Number(since) * 1000));
      return Readable.from([Buffer.from(entries.map(([time, text]) => `${time} ${text}`).join(''))]);
    }, undefined);
    return { lines: await collect(readContainerLog(docker, 'web', {})), requests };
  }

  it.each([
    ['the only run', at(0), at(5000)],
    ['an earlier run', at(3000), at(5000)],
    ['an earlier run, and lies in the future', at(3000), '2131-01-01T00:00:00.123456789+01:00'],
  ])('keeps a later time that is in a line of %s', async (_, startedAt, time) => {
    const line = `expires ${time} for bob`;
    const first: Entry = [at(1000), `${line}\r\n`];
    expect((await read([first], startedAt)).lines).toEqual([line]);
    expect((await read([first, [at(9000), 'next\r\n']], startedAt)).lines).toEqual([line, 'next']);
  });

  it('ends a line wherever a run has ended in its middle', async () => {
    const texts = [`until ${at(1500)} saving`, 'saving again', 'started\r\n'];
    const log = texts.map((text, index): Entry => [at(1000 * (index + 1)), text]);
    expect((await read(log, at(2900))).lines).toEqual(texts.map((text) => text.trim()));
  });

  it('needs few requests if each line announces the next one', async () => {
    const log = Array.from({ length: 200 }, (_, index): Entry => [at(index * 10), `at ${at(index * 10 + 5)} \r\n`]);
    expect((await read(log, at(0))).requests).toBe(2);
    expect((await read(log, at(9000))).requests).toBeLessThan(20);
  });

  it('is the same if a chunk ends inside the time of a part', async () => {
    const log = `${at(1)} ${'x'.repeat(16_384)}${at(1)} y\r\n${at(2)} next\r\n`;
    expect(await parse(log.slice(0, 16_425), log.slice(16_425))).toEqual([`${'x'.repeat(16_384)}y`, 'next']);
  });

  it('splits a line that never ends', async () => {
    const lines = await parse(...Array.from({ length: 128 }, () => `${at(1)} ${'x'.repeat(16_384)}`));
    expect(lines.map(({ length }) => length)).toEqual([2 ** 20, 2 ** 20]);
  });
});

it('a line is split only above the limit, and no piece exceeds it', async () => {
  const lengthsOf = async (...texts: string[]): Promise<number[]> => {
    const frames = texts.map((text) => toFrame([at(0), text]));
    return (await collect(readLogLines(Readable.from(frames), { isPodman: true }))).map(({ length }) => length);
  };
  expect(await lengthsOf('x'.repeat(2 ** 20), '\n')).toEqual([2 ** 20]);
  expect(await lengthsOf('x'.repeat(2 ** 20 - 1), 'x'.repeat(101), '\n')).toEqual([2 ** 20, 100]);
});

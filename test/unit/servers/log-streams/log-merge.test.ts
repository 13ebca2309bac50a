import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { byTime, inBatches, mergeByTime } from '../../../../src/servers/log-streams/log-merge.js';
import { LogPosition } from '../../../../src/runtime/text/log-position.js';
import type { LogLine } from '../../../../src/engine/index.js';

interface Numbered extends LogLine {
  readonly source: number;
  readonly index: number;
}

const timeOf = (nanoseconds: number): string => `2026-11-22T15:48:30.${String(nanoseconds).padStart(9, '0')}Z`;

/** Generates sources with few distinct times, so that equal times are common. */
const sources = (isSorted: boolean) =>
  fc.array(fc.array(fc.nat(20), { maxLength: 12 }), { maxLength: 5 }).map((all) =>
    all.map((times, source) => {
      const ordered = isSorted ? [...times].sort((a, b) => a - b) : times;
      return ordered.map((time, index): Numbered => ({
        time: timeOf(time),
        stream: 'stdout',
        line: `${source}/${index}`,
        source,
        index,
      }));
    }),
  );

/** Returns a source that records how many lines were read, and whether it was closed. */
function counted(lines: readonly Numbered[]) {
  const state = { readCount: 0, isEnded: false };
  async function* read(): AsyncGenerator<Numbered, void, undefined> {
    try {
      for (const line of lines) {
        state.readCount += 1;
        yield line;
      }
    } finally {
      state.isEnded = true;
    }
  }
  return { state, lines: read() };
}

async function collect<T>(items: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = [];
  for await (const item of items) all.push(item);
  return all;
}

describe('merging by time', () => {
  it('yields every line once, sorted by time and then by source', async () => {
    await fc.assert(
      fc.property(sources(true), async (all) => {
        const merged = await collect(mergeByTime(all.map((lines) => counted(lines).lines)));
        const expected = all.flat().sort((a, b) => byTime(a, b) || a.source - b.source || a.index - b.index);
        expect(merged).toEqual(expected);
      }),
    );
  });

  it('keeps the order of a source whose times are out of order', async () => {
    await fc.assert(
      fc.property(sources(false), async (all) => {
        const merged = await collect(mergeByTime(all.map((lines) => counted(lines).lines)));
        for (const [source, lines] of all.entries())
          expect(merged.filter((line) => line.source === source)).toEqual(lines);
        expect(merged).toHaveLength(all.flat().length);
      }),
    );
  });

  it('holds one line of each source and no more', async () => {
    await fc.assert(
      fc.property(sources(true), async (all) => {
        const counters = all.map((lines) => counted(lines));
        const taken = all.map(() => 0);
        for await (const { source } of mergeByTime(counters.map(({ lines }) => lines))) {
          taken[source] = (taken[source] ?? 0) + 1;
          for (const [index, { state }] of counters.entries())
            expect(state.readCount - (taken[index] ?? 0)).toBeLessThanOrEqual(1);
        }
      }),
    );
  });

  it('closes its sources when it is closed, and when one of them fails', async () => {
    const line = (source: number, time: number): Numbered => ({
      time: timeOf(time),
      stream: 'stdout',
      line: '',
      source,
      index: 0,
    });
    const left = [counted([line(0, 1), line(0, 3)]), counted([line(1, 2), line(1, 4)])];
    for await (const each of mergeByTime(left.map(({ lines }) => lines))) if (each.source === 1) break;
    expect(left.map(({ state }) => state.isEnded)).toEqual([true, true]);
    const well = counted([line(0, 1), line(0, 3)]);
    const failing = async function* (): AsyncGenerator<Numbered, void, undefined> {
      yield line(1, 2);
      throw new Error('gone');
    };
    await expect(collect(mergeByTime([well.lines, failing()]))).rejects.toThrow('gone');
    expect(well.state.isEnded).toBe(true);
  });
});

describe('batches', () => {
  it('contain all lines in order, and exceed the size by at most one line', async () => {
    await fc.assert(
      fc.property(sources(true), fc.integer({ min: 1, max: 30 }), async ([lines = []], size) => {
        const batches = await collect(inBatches(counted(lines).lines, size));
        expect(batches.flat()).toEqual(lines);
        for (const batch of batches) {
          expect(batch.length).toBeGreaterThan(0);
          expect(batch.slice(0, -1).reduce((sum, { line }) => sum + line.length + 1, 0)).toBeLessThan(size);
        }
      }),
    );
  });
});

describe('a position in a log', () => {
  it('resumes without losing or repeating a line, wherever reading was interrupted', async () => {
    const times = fc.array(fc.nat(6), { maxLength: 30 }).map((all) => all.sort((a, b) => a - b));
    await fc.assert(
      fc.property(times, fc.array(fc.nat(30), { maxLength: 6 }), (all, cuts) => {
        const log = all.map((time, index): Numbered => ({
          time: timeOf(time),
          stream: 'stdout',
          line: '',
          source: 0,
          index,
        }));
        const position = new LogPosition();
        const seen: Numbered[] = [];
        for (const cut of [...cuts.sort((a, b) => a - b), log.length]) {
          const { since } = position;
          position.reopen();
          // The engine returns the lines from that time on, and the log has grown in the meantime.
          const available = log.slice(0, cut).filter(({ time }) => since === undefined || time >= since);
          for (const line of available) if (position.advance(line)) seen.push(line);
        }
        expect(seen).toEqual(log);
      }),
    );
  });
});

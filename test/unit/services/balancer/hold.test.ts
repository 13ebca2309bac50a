import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  decideHold,
  formatMemory,
  parseMemory,
  type ServerMemory,
} from '../../../../src/services/balancer/servers/hold.js';
import type { Server } from '../../../../src/services/balancer/servers/servers.js';

const HOLD_MS = 60_000;
const WINDOW_MS = 10_000;
const server = (last: number): Server => ({ address: `10.0.0.${last}`, port: 80, weight: 1 });

/** Simulates a balancer that applies the hold decision at each pass. */
class Simulation {
  present: readonly Server[];
  memory: ServerMemory = [];
  untilMs: number | null = null;

  constructor(...ids: number[]) {
    this.present = ids.map(server);
  }

  /**
   * Runs a pass at the time `now` with these registered servers, and returns the servers that the balancer has
   * afterwards.
   */
  runPass(now: number, ...ids: number[]): number[] {
    const registered = ids.map(server);
    const held = decideHold({
      registered,
      present: this.present,
      memory: this.memory,
      now,
      holdMs: HOLD_MS,
      windowMs: WINDOW_MS,
    });
    this.present = [...registered, ...held.kept];
    this.memory = parseMemory(formatMemory(held.memory));
    this.untilMs = held.untilMs;
    return this.present.map(({ address }) => Number(address.split('.').at(-1))).sort();
  }
}

describe('the hold decision', () => {
  it('holds nothing if one of several servers disappears', () => {
    const simulation = new Simulation(1, 2, 3);
    expect(simulation.runPass(0, 1, 2)).toEqual([1, 2]);
    expect(simulation.untilMs).toBeNull();
  });

  it('holds all servers for the hold time if all disappear', () => {
    const simulation = new Simulation(1, 2);
    expect(simulation.runPass(1000)).toEqual([1, 2]);
    expect(simulation.untilMs).toBe(1000 + HOLD_MS);
    expect(simulation.runPass(1000 + HOLD_MS - 1)).toEqual([1, 2]);
    expect(simulation.runPass(1000 + HOLD_MS)).toEqual([]);
    expect(simulation.memory).toEqual([]);
    expect(simulation.runPass(1000 + HOLD_MS + 1)).toEqual([]);
  });

  it('holds the only server if it disappears', () => {
    expect(new Simulation(1).runPass(0)).toEqual([1]);
  });

  it('holds servers once more than half have disappeared within a session timeout', () => {
    const simulation = new Simulation(1, 2, 3, 4, 5);
    expect(simulation.runPass(0, 1, 2, 3, 4)).toEqual([1, 2, 3, 4]);
    expect(simulation.runPass(3000, 1, 2, 3)).toEqual([1, 2, 3]);
    expect(simulation.runPass(6000, 1, 2)).toEqual([1, 2, 3]);
    expect(simulation.runPass(6000 + HOLD_MS, 1, 2)).toEqual([1, 2]);
  });

  it('does not hold servers that disappear one by one over a longer time', () => {
    const simulation = new Simulation(1, 2, 3);
    expect(simulation.runPass(0, 2, 3)).toEqual([2, 3]);
    expect(simulation.runPass(WINDOW_MS, 3)).toEqual([3]);
  });

  it('releases servers that return, and holds the others until their own time ends', () => {
    const simulation = new Simulation(1, 2, 3, 4);
    expect(simulation.runPass(0)).toEqual([1, 2, 3, 4]);
    expect(simulation.runPass(5000, 1, 2, 3)).toEqual([1, 2, 3, 4]);
    expect(simulation.memory).toEqual([{ key: '10.0.0.4:80', since: 0, isHeld: true }]);
    expect(simulation.runPass(HOLD_MS, 1, 2, 3)).toEqual([1, 2, 3]);
  });

  it('holds nothing if the hold time is 0', () => {
    const held = decideHold({
      registered: [],
      present: [server(1)],
      memory: [],
      now: 0,
      holdMs: 0,
      windowMs: WINDOW_MS,
    });
    expect(held).toEqual({ kept: [], memory: [], untilMs: null });
  });

  it('neither holds servers whose containers have exited, nor counts them as lost', () => {
    const present = [1, 2, 3, 4, 5].map(server);
    const ended = new Set(['10.0.0.3:80', '10.0.0.4:80', '10.0.0.5:80']);
    const input = { present, memory: [], ended, now: 0, holdMs: HOLD_MS, windowMs: WINDOW_MS };
    expect(decideHold({ ...input, registered: [server(1), server(2)] })).toEqual({
      kept: [],
      memory: [],
      untilMs: null,
    });
    expect(decideHold({ ...input, registered: [] }).kept).toEqual([server(1), server(2)]);
  });

  it('is stored for the next process, and invalid stored data is ignored', () => {
    const memory = [{ key: '10.0.0.4:80', since: 5, isHeld: true }];
    expect(parseMemory(formatMemory(memory))).toEqual(memory);
    for (const text of ['', 'junk', '{}', '[1,null,{"key":1}]']) expect(parseMemory(text)).toEqual([]);
  });

  it('never duplicates or drops a registered server, and holds none for longer than the hold time', async () => {
    const ids = fc.uniqueArray(fc.integer({ min: 1, max: 6 }), { maxLength: 6 });
    await fc.assert(
      fc.property(
        ids,
        fc.array(fc.tuple(fc.integer({ min: 1, max: 30_000 }), ids), { maxLength: 12 }),
        (first, passes) => {
          const simulation = new Simulation(...first);
          const lastSeen = new Map(first.map((id) => [id, 0]));
          let now = 0;
          for (const [passed, registered] of passes) {
            now += passed;
            const has = simulation.runPass(now, ...registered);
            expect(new Set(has).size).toBe(has.length);
            for (const id of registered) {
              expect(has).toContain(id);
              lastSeen.set(id, now);
            }
            // A missing server is noticed at the next pass, and its hold time starts then.
            for (const id of has) expect(now - (lastSeen.get(id) ?? -Infinity)).toBeLessThan(HOLD_MS + 30_000);
          }
        },
      ),
    );
  });
});

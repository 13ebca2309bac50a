import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { formatConfiguration } from '../../../../src/services/balancer/haproxy/configuration.js';
import { planHaproxyChange, type HaproxyPlan } from '../../../../src/services/balancer/plan.js';
import { slotsMatch, type RunningSlot } from '../../../../src/services/balancer/haproxy/running.js';
import { serverKey, type Server } from '../../../../src/services/balancer/servers/servers.js';
import { DEFAULTS, type LiveSettings } from '../../../../src/services/balancer/model/settings.js';

const SETTINGS: LiveSettings = { ...DEFAULTS, slots: 4 };
const server = (last: number, weight = 1): Server => ({ address: `10.0.0.${last}`, port: 80, weight });
const running = (slots: readonly (Server | null)[]): RunningSlot[] =>
  slots.map((used, index) => ({
    ...(used ?? { address: '127.0.0.1', port: 9, weight: 1 }),
    name: `s${index + 1}`,
    isUsed: used !== null,
    isNamed: false,
    isUnresolved: false,
    isUp: used !== null,
  }));
const found = (slots: readonly (Server | null)[], settings = SETTINGS) => ({
  slots: running(slots),
  configuration: formatConfiguration({ ...settings, slots: slots.length }, slots),
});
const plan = (slots: readonly (Server | null)[], servers: readonly Server[], settings = SETTINGS): HaproxyPlan =>
  planHaproxyChange(found(slots), { servers, settings });

describe('the plan for a balancer', () => {
  it('is empty if everything is up to date', () => {
    expect(plan([server(1), null, server(2), null], [server(2), server(1)])).toMatchObject({
      kind: 'nothing',
      commands: [],
      reason: null,
    });
  });

  it('adds servers to free slots through the socket, and sets the weight only after marking them as down', () => {
    expect(plan([server(1), null, null, null], [server(1), server(2, 5)])).toMatchObject({
      kind: 'runtime',
      commands: [
        'set server servers/s2 addr 10.0.0.2 port 80',
        'set server servers/s2 weight 0',
        'set server servers/s2 state ready',
        'set server servers/s2 health down',
        'set server servers/s2 weight 5',
      ],
      added: ['10.0.0.2:80'],
      removed: [],
    });
  });

  it('removes servers last, so that one is always available', () => {
    expect(plan([server(1), null, null, null], [server(2)]).commands.at(-1)).toBe('set server servers/s1 state maint');
  });

  it('reuses the slot of a removed server only if no other is free, after putting it into maintenance', () => {
    const full = [server(1), server(2), server(3), server(4)];
    expect(plan(full, [server(1), server(2), server(3), server(5)])).toMatchObject({
      kind: 'runtime',
      commands: [
        'set server servers/s4 state maint',
        'set server servers/s4 addr 10.0.0.5 port 80',
        'set server servers/s4 weight 0',
        'set server servers/s4 state ready',
        'set server servers/s4 health down',
        'set server servers/s4 weight 1',
      ],
    });
  });

  it('changes only the weight if nothing else differs', () => {
    expect(plan([server(1), null, null, null], [server(1, 7)])).toMatchObject({
      kind: 'runtime',
      commands: ['set server servers/s1 weight 7'],
      reweighted: ['10.0.0.1:80'],
    });
  });

  it('reloads with twice the slots if the servers do not fit, and each server keeps its slot', () => {
    const full = [server(1), server(2), server(3), server(4)];
    const grown = plan(full, [...full, server(5)]);
    expect(grown).toMatchObject({ kind: 'reload', reason: 'slots', commands: [] });
    expect(grown.slots.slice(0, 5)).toEqual([...full, server(5)]);
    expect(grown.slots.length).toBe(16);
  });

  it.each([{ mode: 'tcp' as const }, { checkPath: '/health' }, { slots: 8 }])(
    'reloads for a changed setting: %j',
    (given) => {
      expect(plan([server(1), null, null, null], [server(1)], { ...SETTINGS, ...given }).kind).toBe('reload');
    },
  );

  it('does not reload for a setting that HAProxy does not use', () => {
    expect(plan([server(1), null, null, null], [server(1)], { ...SETTINGS, holdMs: 1 })).toMatchObject({
      kind: 'note',
      commands: [],
    });
  });

  it('never reduces the number of slots', () => {
    expect(
      plan(
        Array.from({ length: 8 }, () => null),
        [],
      ).slots.length,
    ).toBe(8);
  });
});

/**
 * Applies the commands to the slots as HAProxy would, and checks that no request could reach a half-configured server.
 */
function applyCommands(slots: readonly RunningSlot[], commands: readonly string[]): RunningSlot[] {
  const now = slots.map((slot) => ({ ...slot }));
  for (const line of commands) {
    const [, number, word = '', value = '', port = ''] =
      /^set server servers\/s(\d+) (addr|weight|state|health) (\S+)(?: port (\d+))?$/.exec(line) ?? [];
    const slot = now[Number(number) - 1];
    if (!slot) throw new Error(line);
    if (word === 'addr') {
      expect(slot.isUsed, 'an address changes in maintenance only').toBe(false);
      Object.assign(slot, { address: value, port: Number(port) });
    } else if (word === 'weight') Object.assign(slot, { weight: Number(value) });
    else if (word === 'health') expect(slot.weight, 'no request before the first check').toBe(0);
    else Object.assign(slot, { isUsed: value === 'ready' });
  }
  return now;
}

const servers = fc.uniqueArray(
  fc.record({
    address: fc.constantFrom('10.0.0.1', '10.0.0.2'),
    port: fc.integer({ min: 1, max: 6 }),
    weight: fc.integer({ min: 1, max: 256 }),
  }),
  {
    selector: serverKey,
    maxLength: 12,
  },
);

describe('any plan', () => {
  it('results in exactly the desired servers, keeps existing ones in their slots, and leaves nothing to do', async () => {
    await fc.assert(
      fc.property(servers, servers, fc.integer({ min: 1, max: 12 }), (before, after, free) => {
        const start = found([...before, ...Array.from({ length: free }, () => null)]);
        const result = planHaproxyChange(start, { servers: after, settings: SETTINGS });
        expect(result.slots.flatMap((slot) => (slot ? [serverKey(slot)] : [])).sort()).toEqual(
          after.map(serverKey).sort(),
        );
        for (const [index, slot] of start.slots.entries()) {
          if (slot.isUsed && after.some((one) => serverKey(one) === serverKey(slot)))
            expect(serverKey(result.slots[index] as Server)).toBe(serverKey(slot));
        }
        const now = result.kind === 'reload' ? running(result.slots) : applyCommands(start.slots, result.commands);
        expect(slotsMatch(now, result.slots)).toBe(true);
        const again = planHaproxyChange(
          { slots: now, configuration: result.configuration },
          { servers: after, settings: SETTINGS },
        );
        expect(again).toMatchObject({ kind: 'nothing', commands: [] });
      }),
    );
  });
});

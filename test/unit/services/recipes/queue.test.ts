import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { blockersOf, type QueueKind } from '../../../../src/services/recipes/hold/contender-kind.js';
import { groupByFamily, type ContenderName } from '../../../../src/services/recipes/inspect/layouts.js';
import { buildQueue, buildSemaphoreQueue, type QueueEntry } from '../../../../src/services/recipes/inspect/queue.js';
import { curator, kazoo, kazooLease, others, zookeeper } from '../../../support/contender-names.js';

const queueOf = (...names: string[]): QueueEntry[] => [...groupByFamily(names).groups.values()].flatMap(buildQueue);
const order = (names: readonly string[]): ContenderName[] => [...groupByFamily(names).groups.values()].flat();
/** Formats who waits for whom, by sequence number. Holders wait for nobody. */
const asText = (entries: readonly QueueEntry[]): string =>
  entries
    .map(({ contender, position, waitsFor }) => {
      const numbers = waitsFor.map((name) => Number(/\d+$/.exec(name)?.[0]));
      return `${contender.mode[0] ?? ''}${Number(contender.number)}@${position}${numbers.length > 0 ? `<${numbers.join('+')}` : ''}`;
    })
    .join(' ');

describe('a queue', () => {
  it.each([
    [
      'of a mutex: the first one holds, each waits for the one before',
      [3, 1, 2].map((n) => curator.mutex(n)),
      'e1@0 e2@1<1 e3@2<2',
    ],
    ['of readers: all hold', [1, 2, 3].map((n) => curator.read(n)), 'r1@0 r2@0 r3@0'],
    [
      'a writer waits for the readers right before it',
      [curator.read(1), curator.read(2), curator.write(3)],
      'r1@0 r2@0 w3@1<1+2',
    ],
    [
      'readers behind a writer wait for it, not for each other',
      [curator.write(1), curator.read(2), curator.read(3), curator.write(4)],
      'w1@0 r2@1<1 r3@2<1 w4@3<2+3',
    ],
    [
      'a writer waits for the writer right before it',
      [curator.read(1), curator.write(2), curator.write(3)],
      'r1@0 w2@1<1 w3@2<2',
    ],
    ['a kazoo reader waits behind a writer', [kazoo.read(1), kazoo.lock(2), kazoo.read(3)], 'r1@0 e2@1<1 r3@2<2'],
    [
      'a writer that reads as well holds twice, and lets no other reader in',
      [curator.write(1, 'f'), curator.read(1, '0'), curator.read(2), curator.write(3)],
      'w1@0 r1@0 r2@1<1 w3@2<1+2',
    ],
    [
      'a writer that has become a reader lets the readers behind it in',
      [curator.read(1), curator.read(2)],
      'r1@0 r2@0',
    ],
  ])('%s', (_, names, expected) => {
    expect(asText(queueOf(...names))).toBe(expected);
  });

  const anyNumber = fc.integer({ min: -(2 ** 31), max: 2 ** 31 - 1 });
  const writers = [
    curator.mutex,
    curator.latch,
    kazoo.lock,
    zookeeper.javaLock,
    zookeeper.election,
    others.solr,
    others.mesos,
  ];

  it('without readers has exactly one holder, and each waiter waits for the one right before it', async () => {
    await fc.assert(
      fc.property(fc.constantFrom(...writers), fc.uniqueArray(fc.nat(), { minLength: 1 }), (write, numbers) => {
        const line = queueOf(...numbers.map((number) => write(number)));
        expect(line.map(({ position }) => position)).toEqual(line.map((__, index) => index));
        expect(line.map(({ waitsFor }) => waitsFor)).toEqual(
          line.map((__, index) => line.slice(index - 1, index).map((one) => one.contender.name)),
        );
      }),
    );
  });

  it('lets each waiter wait only for earlier contenders, so that it has no cycle', async () => {
    const contender = fc.tuple(fc.constantFrom(curator.read, curator.write), anyNumber);
    await fc.assert(
      fc.property(fc.uniqueArray(contender, { selector: ([, number]) => number }), (drawn) => {
        const line = queueOf(...drawn.map(([write, number]) => write(number)));
        line.forEach(({ waitsFor, position }, index) => {
          const earlier = line.slice(0, index).map((one) => one.contender.name);
          expect(earlier).toEqual(expect.arrayContaining([...waitsFor]));
          expect(position > 0).toBe(waitsFor.length > 0);
        });
        const holders = line.filter(({ position }) => position === 0).map((one) => one.contender.mode);
        expect(holders.length === 1 || holders.every((mode) => mode === 'read')).toBe(true);
      }),
    );
  });

  it('agrees with the blockers that zkd itself waits for', async () => {
    const kinds: Record<string, QueueKind> = { exclusive: 'mutex', read: 'read', write: 'write', leader: 'latch' };
    const line = fc.oneof(
      fc.uniqueArray(anyNumber).map((numbers) => numbers.map((number) => curator.mutex(number))),
      fc.uniqueArray(anyNumber).map((numbers) => numbers.map((number) => curator.latch(number))),
      fc
        .uniqueArray(anyNumber)
        .map((numbers) => numbers.map((number) => (number % 3 ? curator.read(number) : curator.write(number)))),
    );
    await fc.assert(
      fc.property(line, (names) => {
        for (const { contender, waitsFor } of queueOf(...names)) {
          const before = blockersOf(kinds[contender.mode] ?? 'mutex', contender.name, names);
          // The contender that zkd watches is among those that it waits for.
          expect(before.length > 0).toBe(waitsFor.length > 0);
          if (waitsFor.length > 0) expect(waitsFor).toContain(before.at(-1));
        }
      }),
    );
  });
});

describe('a zkd contender', () => {
  it('ignores other recipes and names that only resemble a contender', () => {
    const names = [
      kazoo.lock(1),
      curator.latch(1),
      curator.read(1),
      'lock-',
      'lock-12',
      'config',
      curator.mutex(2),
      curator.mutex(1),
    ];
    expect(blockersOf('mutex', curator.mutex(2), names)).toEqual([curator.mutex(1)]);
  });

  it('as a reader waits for the nearest writer before it, and for no reader', () => {
    const names = [curator.write(4), curator.write(1), curator.read(2), curator.write(6), curator.read(5)];
    expect(blockersOf('read', curator.read(5), names)).toEqual([curator.write(1), curator.write(4)]);
  });
});

describe('the leases of a semaphore', () => {
  const sessions = new Map<string, string>();
  const of = (name: string, session: string): string => (sessions.set(name, session), name);
  const leased = (capacity: number | null, leases: string[], line: string[]): string =>
    asText(
      buildSemaphoreQueue({
        leases: order(leases),
        waiting: order(line),
        capacity,
        sessionOf: (name) => sessions.get(name) ?? null,
      }),
    );

  it('are all held; the first waiter waits for any of them, and the others for the waiter ahead', () => {
    const leases = [of(curator.lease(1), 'a'), of(curator.lease(2), 'b')];
    const line = [of(curator.mutex(7), 'c'), of(curator.mutex(8), 'd')];
    expect(leased(2, leases, line)).toBe('l1@0 l2@0 e7@1<1+2 e8@2<7');
  });

  it('exclude the newest one while there are too many and its contender is still in the queue', () => {
    const leases = [of(curator.lease(1), 'a'), of(curator.lease(2), 'b'), of(curator.lease(3), 'c')];
    const line = [of(curator.mutex(7), 'c'), of(curator.mutex(8), 'd')];
    expect(leased(2, leases, line)).toBe('l1@0 l2@0 l3@1<1+2 e8@2<3');
  });

  it('are all held if the capacity is unknown and the first waiter is another session', () => {
    const leases = [of(curator.lease(1), 'a'), of(curator.lease(2), 'b')];
    expect(leased(null, leases, [of(curator.mutex(7), 'c')])).toBe('l1@0 l2@0 e7@1<1+2');
  });

  it('are all held if there are not too many, even by a session that is also in the queue', () => {
    expect(leased(2, [of(curator.lease(1), 'a'), of(curator.lease(2), 'b')], [of(curator.mutex(7), 'b')])).toBe(
      'l1@0 l2@0 e7@1<1+2',
    );
  });

  it('of kazoo, which have no number, are held in the given order', () => {
    const names = [kazooLease('b'), kazooLease('a')].map(
      (name) => ({ name, family: 'kazoo-lease', mode: 'lease', number: null }) as const,
    );
    const line = buildSemaphoreQueue({ leases: names, waiting: [], capacity: 3, sessionOf: () => null });
    expect(line.map(({ contender, position }) => [contender.name, position])).toEqual(
      names.map(({ name }) => [name, 0]),
    );
  });
});

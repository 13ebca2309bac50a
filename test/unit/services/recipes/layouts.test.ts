import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { groupByFamily, hasOverflowed, parseContenderName } from '../../../../src/services/recipes/inspect/layouts.js';
import { curator, kazoo, kazooLease, numbered, others, zookeeper } from '../../../support/contender-names.js';

const anyNumber = fc.oneof(fc.integer({ min: 0, max: 20 }), fc.integer({ min: -(2 ** 31), max: 2 ** 31 - 1 }));

describe('the name of a contender', () => {
  it.each([
    ['Curator: InterProcessMutex, LeaderSelector', curator.mutex(7), 'curator-lock', 'exclusive'],
    ['Curator without protection', 'lock-0000000007', 'curator-lock', 'exclusive'],
    ['Curator: ReadLock', curator.read(7), 'curator-read-write', 'read'],
    ['Curator: WriteLock', curator.write(7), 'curator-read-write', 'write'],
    ['Curator: LeaderLatch', curator.latch(7), 'curator-latch', 'leader'],
    ['Curator: SemaphoreV2', curator.lease(7), 'curator-lease', 'lease'],
    ['kazoo: Lock, Election, WriteLock', kazoo.lock(7), 'kazoo-lock', 'exclusive'],
    ['kazoo: ReadLock', kazoo.read(7), 'kazoo-lock', 'read'],
    ['ZooKeeper: WriteLock', zookeeper.javaLock(7), 'zookeeper-lock', 'exclusive'],
    [
      'ZooKeeper: WriteLock of a server with a high id',
      'x--8070450532247928832-0000000007',
      'zookeeper-lock',
      'exclusive',
    ],
    ['ZooKeeper: zoo_lock.c', zookeeper.cLock(7), 'zookeeper-lock', 'exclusive'],
    ['ZooKeeper: LeaderElectionSupport', zookeeper.election(7), 'zookeeper-election', 'leader'],
    ['go-zookeeper', others.go(7), 'curator-lock', 'exclusive'],
    ['Solr: overseer', '72057594037927938-10.0.0.1:8983_solr-n_0000000007', 'solr-election', 'leader'],
    ['Solr: shard', others.solr(7), 'solr-election', 'leader'],
    ['Mesos', others.mesos(7), 'mesos-election', 'leader'],
    ['Mesos before 0.24', 'info_0000000007', 'mesos-election', 'leader'],
    ['ClickHouse', others.clickhouse(7), 'clickhouse-election', 'leader'],
    ['BookKeeper', others.bookkeeper(7), 'bookkeeper-election', 'leader'],
    ['Hive: exclusive', others.hiveExclusive(7), 'hive-lock', 'exclusive'],
    ['Hive: shared', others.hiveShared(7), 'hive-lock', 'read'],
    ["Ruby's zk: exclusive", others.rubyExclusive(7), 'ruby-lock', 'exclusive'],
    ["Ruby's zk: shared", others.rubyShared(7), 'ruby-lock', 'read'],
  ])('yields its recipe, its mode and its number: %s', (_, name, family, mode) => {
    expect(parseContenderName(name)).toEqual({ name, family, mode, number: '0000000007' });
  });

  it('has no number for a kazoo lease', () => {
    expect(parseContenderName(kazooLease('0'))).toMatchObject({ family: 'kazoo-lease', mode: 'lease', number: null });
  });

  it.each([
    '',
    'locks',
    'leases',
    'config',
    'lock-',
    'lock-000000007',
    'lock-00000000007',
    'block-0000000007',
    'tenant-lock-4711000123',
    'abandonable_lock-0000000007',
    'lock-0000000007.bak',
    'queue-0000000007',
    'member_0000000007',
    'qn-0000000007',
    'log_replicas',
    `${kazooLease('0')}0`,
    `${kazooLease('0')}__party__`,
    kazooLease('0').toUpperCase(),
  ])('is not recognized in %j', (name) => {
    expect(parseContenderName(name)).toBeUndefined();
  });

  it('is parsed with any sequence number', async () => {
    const writers = [
      ...Object.values(curator),
      ...Object.values(kazoo),
      ...Object.values(zookeeper),
      ...Object.values(others),
    ];
    await fc.assert(
      fc.property(fc.constantFrom(...writers), anyNumber, (write, number) => {
        expect(parseContenderName(write(number))?.number).toBe(numbered(number));
      }),
    );
  });
});

/** The ways in which the clients themselves sort the names. */
const behind = (marker: string) => (name: string) => name.slice(name.lastIndexOf(marker) + marker.length);
const byText = (key: (name: string) => string) => (one: string, other: string) => (key(one) < key(other) ? -1 : 1);
const byValue = (key: (name: string) => string) => (one: string, other: string) =>
  Number(key(one)) - Number(key(other));

describe('the order of contenders', () => {
  it.each([
    ["Curator's mutex", curator.mutex, byText(behind('lock-'))],
    ["Curator's latch", curator.latch, byText(behind('latch-'))],
    ["kazoo's lock", kazoo.lock, byText(behind('__lock__'))],
    ["ZooKeeper's lock in Java, which takes a minus for the dash", zookeeper.javaLock, byValue(behind('-'))],
    ["ZooKeeper's election", zookeeper.election, byValue(behind('n_'))],
    ["Mesos' election", others.mesos, byValue(behind('info_'))],
  ])('is that of the client itself, even after the numbers have overflowed: %s', async (_, write, compare) => {
    // ZooKeeper's lock cannot parse -2^31 after it has dropped the sign.
    const numbers = fc.uniqueArray(anyNumber, { minLength: 2, selector: Math.abs });
    await fc.assert(
      fc.property(numbers, (drawn) => {
        const names = drawn.filter((number) => number !== -(2 ** 31)).map((number) => write(number));
        const [group = []] = groupByFamily(names).groups.values();
        expect(group.map(({ name }) => name)).toEqual(names.sort(compare));
      }),
    );
  });

  it('does not depend on their unique prefixes', () => {
    const names = [curator.mutex(3, 'a'), curator.mutex(1, 'f'), curator.mutex(2, '0')];
    expect(
      groupByFamily(names)
        .groups.get('curator-lock')
        ?.map(({ number }) => Number(number)),
    ).toEqual([1, 2, 3]);
  });

  it('puts a writer before the reader with the same number', async () => {
    const names = [curator.read(4, 'a'), curator.write(4, 'b'), curator.read(5), curator.write(3)];
    const read = (listed: readonly string[]) =>
      groupByFamily(listed)
        .groups.get('curator-read-write')
        ?.map(({ name }) => name);
    expect(read(names)).toEqual([curator.write(3), curator.write(4, 'b'), curator.read(4, 'a'), curator.read(5)]);
    await fc.assert(
      fc.property(fc.shuffledSubarray(names, { minLength: 4 }), (listed) => {
        expect(read(listed)).toEqual(read(names));
      }),
    );
  });
});

describe('the children of a path', () => {
  it('are grouped by recipe, and none is lost or counted twice', async () => {
    const write = fc.constantFrom<(number: number) => string>(
      curator.mutex,
      curator.read,
      kazoo.lock,
      zookeeper.election,
      (n) => `x${n}`,
    );
    const name = fc.tuple(write, anyNumber).map(([made, number]) => made(number));
    await fc.assert(
      fc.property(fc.uniqueArray(name), (names) => {
        const { groups, others: rest } = groupByFamily(names);
        const found = [...groups.values()].flat().map((one) => one.name);
        expect([...found, ...rest].sort()).toEqual([...names].sort());
        for (const [family, group] of groups) expect(group.every((one) => one.family === family)).toBe(true);
      }),
    );
  });

  it('count as overflowed if one number is negative', () => {
    const wrapped = (...numbers: number[]) =>
      hasOverflowed(numbers.flatMap((number) => parseContenderName(curator.mutex(number)) ?? []));
    expect([wrapped(1, 2 ** 31 - 1), wrapped(2 ** 31 - 1, -(2 ** 31)), wrapped(-1)]).toEqual([false, true, true]);
  });
});

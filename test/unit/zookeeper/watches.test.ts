import { describe, expect, it } from 'vitest';
import { sessionError } from '../../../src/zookeeper/errors.js';
import type { RawStat } from '../../../src/zookeeper/stat.js';
import { Watches, watchedState } from '../../../src/zookeeper/watches.js';
import { failureOf } from '../../support/failure-of.js';

describe('watches of a session', () => {
  it('all fire once, and only for their node and kind', async () => {
    const watches = new Watches();
    const one = watches.add('node', '/a', '1 1');
    const other = watches.add('node', '/a', '1 2');
    const children = watches.add('children', '/a', '1 1');
    const waiting = one.next();
    watches.fire('node', '/b');
    watches.fire('node', '/a');
    watches.fire('node', '/a');
    expect([await waiting, await other.next()]).toEqual(['fired', 'fired']);
    for (const spent of [one, other]) expect((await failureOf(spent.next())).details['reason']).toBe('closed');
    watches.fire('children', '/a');
    expect(await children.next()).toBe('fired');
  });

  it('queue signals in order until they are read, and survive a lost connection', async () => {
    const watches = new Watches();
    const watch = watches.add('node', '/a', '1 1');
    watches.notifyAll('disconnected');
    watches.notifyAll('connected');
    watches.fire('node', '/a');
    expect([await watch.next(), await watch.next(), await watch.next()]).toEqual([
      'disconnected',
      'connected',
      'fired',
    ]);
  });

  it('end with the session, after their queued signals', async () => {
    const watches = new Watches();
    const told = watches.add('node', '/a', '1 1');
    const waiting = watches.add('children', '/b', '1 1');
    const failing = failureOf(waiting.next());
    watches.fire('node', '/a');
    watches.endAll((path) => sessionError('session-expired', { verb: 'watch', path }));
    expect((await failing).details).toMatchObject({
      reason: 'session-expired',
      path: '/b',
    });
    expect(await told.next()).toBe('fired');
  });

  it('fire if they were set at a different state than the current one', async () => {
    const watches = new Watches();
    const old = watches.add('node', '/a', '1 1');
    const young = watches.add('node', '/a', '1 2');
    const absent = watches.add('node', '/b', 'absent');
    watches.compare('node', '/a', '1 2');
    watches.compare('node', '/b', 'absent');
    watches.notifyAll('connected');
    expect([await old.next(), await young.next(), await absent.next()]).toEqual(['fired', 'connected', 'connected']);
    expect(watches.all()).toEqual([
      { kind: 'node', path: '/a', isAbsent: false },
      { kind: 'node', path: '/b', isAbsent: true },
    ]);
    watches.compare('node', '/b', '3 3');
    expect(await absent.next()).toBe('fired');
    watches.fire('node', '/a');
    expect(await young.next()).toBe('fired');
    expect(watches.all()).toEqual([]);
  });

  it('are selected when they fire, even if the delivery is deferred', async () => {
    const toDo: (() => void)[] = [];
    const watches = new Watches((tell) => toDo.push(tell));
    const first = watches.add('node', '/a', '1 1');
    watches.fire('node', '/a');
    const second = watches.add('node', '/a', '1 2');
    for (const tell of toDo.splice(0)) tell();
    expect(await first.next()).toBe('fired');
    watches.notifyAll('disconnected');
    for (const tell of toDo.splice(0)) tell();
    expect(await second.next()).toBe('disconnected');
  });

  it.each([
    ['node', { czxid: 1, mzxid: 2, pzxid: 3 }, { czxid: 1, mzxid: 2, pzxid: 9 }, { czxid: 1, mzxid: 9, pzxid: 3 }],
    ['children', { czxid: 1, mzxid: 2, pzxid: 3 }, { czxid: 1, mzxid: 9, pzxid: 3 }, { czxid: 1, mzxid: 2, pzxid: 9 }],
  ] as const)('of the kind %s observe only the changes of that kind', (kind, seen, same, changed) => {
    const state = (stat: object) => watchedState(kind, stat as RawStat);
    expect(state(same)).toBe(state(seen));
    for (const other of [changed, { ...seen, czxid: 5 }]) expect(state(other)).not.toBe(state(seen));
    expect(watchedState(kind, null)).toBe(watchedState(kind, undefined));
    expect(watchedState(kind, null)).not.toBe(state(seen));
  });
});

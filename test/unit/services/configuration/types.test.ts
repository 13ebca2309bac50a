// @module-tag long
import { describe, expect, it } from 'vitest';
import {
  changeKeys,
  followConfiguration,
  readConfiguration,
  type ValueType,
} from '../../../../src/services/configuration/index.js';
import type { ZooKeeperSession } from '../../../../src/zookeeper/index.js';
import { useQuickTime } from '../../../support/run/quick-time.js';
import { changeText, createConfigurationWorld, ROOT } from '../../../support/worlds/configuration-world.js';

useQuickTime();

/** Writes keys of one type, and an empty list named after that type. */
function changeTyped(session: ZooKeeperSession, keys: readonly string[], type: ValueType, value: string) {
  const changes = keys.map((key) => ({ key, value: Buffer.from(value), type }));
  const collections = [{ key: `app/new.${type}`, type: 'list', isImplied: false } as const];
  return changeKeys(session, { root: ROOT, by: 'a test', changes, collections });
}

async function summarize(session: ZooKeeperSession): Promise<string> {
  const { keys, collections } = await readConfiguration(session, { root: ROOT, prefix: 'app' });
  const values = Array.from(keys.values(), ({ value, type }) => `${type}:${value.length}`);
  return [...values, ...collections.keys()].join();
}

describe('the types of a change', () => {
  it.each([
    ['one transaction', 2],
    ['a staged change', 400_000],
  ])('are applied with its values in %s, wherever zkd is killed', async (_, length) => {
    const before = 'string:1,app/new.string';
    const after = `number:${length},number:${length},number:${length},app/new.number,app/new.string`;
    const outcomes = new Set<string>();
    for (let last = 1, isOver = false; !isOver; last++) {
      const { server, open, session } = await createConfigurationWorld();
      await changeTyped(session, ['app/a'], 'string', '1');
      const victim = await open();
      let count = 0;
      server.onRequest = ({ sessionId }) => {
        if (sessionId === victim.id && ++count === last) server.expire(victim);
      };
      const [result] = await Promise.allSettled([
        changeTyped(victim, ['app/a', 'app/b', 'app/new.c'], 'number', '1'.repeat(length)),
      ]);
      isOver = result.status === 'fulfilled';
      const found = await summarize(session);
      outcomes.add(found);
      await changeText(session, { 'other/next': '1' });
      expect(await summarize(session)).toBe(found);
    }
    expect([...outcomes]).toEqual([before, after]);
  });

  it('may exceed the limit of a transaction, also in the first change of a root', async () => {
    const { server, session } = await createConfigurationWorld();
    const keys = Array.from({ length: 1500 }, (_, index) => `app/${'k'.repeat(1000)}${index}`);
    for (const key of keys) server.put(`${ROOT}/${key}`, { data: '1' });
    await changeTyped(session, keys, 'number', '1');
    expect(await summarize(session)).toBe(`${'number:1,'.repeat(keys.length)}app/new.number`);
  });

  it('are read with the values of the same change', async () => {
    for (let last = 1, isOver = false; !isOver; last++) {
      const { server, open, session } = await createConfigurationWorld();
      await changeTyped(session, ['app/a'], 'string', '1');
      const reader = await open();
      let count = 0;
      let changing: Promise<unknown> | undefined;
      server.onRequest = ({ sessionId }) => {
        if (sessionId === session.id && ++count === last) changing = summarize(reader);
      };
      await changeTyped(session, ['app/a'], 'number', '22');
      isOver = changing === undefined;
      const found = await (changing ?? summarize(reader));
      expect(['string:1,app/new.string', 'number:2,app/new.number,app/new.string']).toContain(found);
    }
  });

  it('keep a new empty list while another change removes the last key of its folder', async () => {
    const { open, session, change } = await createConfigurationWorld();
    const other = await open();
    await change({ 'app/new.a': '1' });
    const transact = session.transact.bind(session);
    session.transact = async (steps) => {
      await changeText(other, { 'app/new.a': null });
      return transact(steps);
    };
    await changeTyped(session, [], 'null', '');
    expect(await summarize(other)).toBe('app/new.null');
  });

  it('reach a watcher without a change of a value', async () => {
    const { open, session } = await createConfigurationWorld();
    await changeTyped(session, ['app/a'], 'string', '1');
    await changeTyped(session, ['app/a'], 'number', '1');
    const configurations = followConfiguration({ open, signal: new AbortController().signal }, { root: ROOT });
    await configurations.next();
    await changeTyped(session, ['app/a'], 'string', '1');
    expect((await configurations.next()).value.keys.get('app/a')?.type).toBe('string');
    await changeTyped(session, [], 'null', '');
    expect((await configurations.next()).value.collections.has('app/new.null')).toBe(true);
    await configurations.return(undefined as never);
  });
});

/**
 * Tests on three real servers that every reader sees a consistent configuration, whichever server it uses, while
 * changes race and connections break.
 */
import { afterEach, beforeAll, describe, expect, it } from 'vitest';
import { changeKeys, followConfiguration, readConfiguration } from '../../../../src/services/configuration/index.js';
import { ZkdError } from '../../../../src/errors.js';
import {
  digestId,
  formatAclEntry,
  openSession,
  OPEN_ACL,
  parseConnectString,
  type AclEntry,
  type ServerAddress,
  type SessionOptions,
  type ZooKeeperSession,
} from '../../../../src/zookeeper/index.js';
import { itInSoak } from '../../../support/run/long-forms.js';
import { useEnsembles } from '../../../support/scenario.js';
import { openServerProxy } from '../../zookeeper/proxy.js';

const KEYS = ['app/a', 'app/b.c', 'app/b.d', 'other/a'] as const;
const ALICE = { scheme: 'digest', credential: 'alice:wonder' };
const ALICE_ACL: AclEntry[] = [
  { scheme: 'digest', id: digestId(ALICE.credential), permissions: OPEN_ACL[0]?.permissions ?? [] },
];

const ensembles = useEnsembles();
let servers: readonly ServerAddress[];
beforeAll(async () => {
  const { cluster } = await ensembles.share(3);
  ({ servers } = parseConnectString(cluster.connect));
});

const sessions: ZooKeeperSession[] = [];
afterEach(async () => {
  await Promise.all(sessions.splice(0).map((session) => session.close()));
});

const open = async (options: Partial<SessionOptions> = {}): Promise<ZooKeeperSession> => {
  const session = await openSession({ servers, timeoutMs: 30_000, ...options });
  sessions.push(session);
  return session;
};
/** Opens one session for each server. */
const openEach = (): Promise<ZooKeeperSession[]> => Promise.all(servers.map((server) => open({ servers: [server] })));

const setAll = (session: ZooKeeperSession, root: string, value: string) =>
  changeKeys(session, { root, by: 'a test', changes: KEYS.map((key) => ({ key, value: Buffer.from(value) })) });

/** Returns the value that all keys share, and fails if they differ. */
const readOne = async (session: ZooKeeperSession, root: string): Promise<string | undefined> => {
  const { keys } = await readConfiguration(session, { root });
  const values = new Set(Array.from(keys.values(), ({ value }) => value.toString()));
  expect([0, KEYS.length]).toContain(keys.size);
  expect([...values].map((value) => value.slice(0, 10)).length).toBeLessThan(2);
  return [...values][0];
};

describe('the configuration', () => {
  it('is consistent and never goes back in time on any server while others change it', async () => {
    const root = '/race';
    let isOver = false;
    const revisions: number[] = [];
    const changing = (await openEach()).map(async (session, changer) => {
      for (let round = 0; round < 4; round++) {
        // Every third one is too large for one transaction.
        const value = `${changer}-${round} `.padEnd(round % 3 === 2 ? 300_000 : 10, '.');
        revisions.push((await setAll(session, root, value)).revision);
      }
    });
    const reading = (await openEach()).map(async (session) => {
      let last = 0;
      while (!isOver) {
        await readOne(session, root);
        const { revision } = await readConfiguration(session, { root, prefix: 'app/a' });
        expect(revision).toBeGreaterThanOrEqual(last);
        last = revision;
      }
    });
    await Promise.all(changing).finally(() => (isOver = true));
    await Promise.all(reading);
    expect(revisions.sort((one, other) => one - other)).toEqual(revisions.map((_, index) => index + 1));
  });

  itInSoak('stays consistent if a writer loses its connection permanently at any point', async () => {
    const root = '/cut';
    const witness = await open();
    await setAll(witness, root, 'old');
    const outcomes = new Set<unknown>();
    const startedAt = performance.now();
    await setAll(witness, root, 'measured'.padEnd(300_000, '.'));
    const usualMs = performance.now() - startedAt;
    // The delays range from zero to longer than the change takes.
    for (let round = 0; round < 8; round++) {
      const proxy = await openServerProxy(servers);
      const session = await openSession({ servers: [proxy.address], timeoutMs: 3000, sessionTimeoutMs: 4000 });
      const value = `${round} `.padEnd(300_000, '.');
      const before = await readOne(witness, root);
      const attempt = setAll(session, root, value).then(
        () => 'done',
        (error: unknown) => (error instanceof ZkdError ? (error.details['outcome'] ?? 'not started') : error),
      );
      const cutting = setTimeout(() => proxy.become('cut'), round === 7 ? 60_000 : (round * usualMs) / 5);
      const outcome = await attempt;
      clearTimeout(cutting);
      outcomes.add(outcome);
      const after = await readOne(witness, root);
      expect([before, value]).toContain(after);
      if (outcome === 'done' || outcome === 'decided') expect(after === value).toBe(true);
      await session.close();
      await proxy.close();
      // The next change finishes the interrupted one.
      await changeKeys(witness, {
        root,
        by: 'a test',
        changes: [{ key: 'app/next', value: Buffer.from(String(round)) }],
      });
      expect((await witness.get(`${root}/other/a`)).data.equals(Buffer.from(after ?? ''))).toBe(true);
      await changeKeys(witness, { root, by: 'a test', changes: [{ key: 'app/next', value: null }] });
    }
    expect(outcomes.size).toBeGreaterThan(1);
  });

  it('stores any bytes up to nearly 1 MiB, and keeps restricted keys restricted', async () => {
    const root = '/values';
    const alice = await open({ auth: [ALICE] });
    const bob = await open();
    await alice.create(root, Buffer.alloc(0));
    await alice.create(`${root}/secret`, Buffer.alloc(0), { acl: ALICE_ACL });
    const bytes = Buffer.alloc(1_047_000, Buffer.from(Array.from({ length: 256 }, (_, index) => index)));
    const values = new Map([
      ['app/bytes', bytes],
      ['app/text', Buffer.from(`'"\n\\ ü\0`)],
      ['secret/one', bytes],
      ['secret/two', Buffer.from('hidden')],
    ]);
    await changeKeys(alice, { root, by: 'alice', changes: Array.from(values, ([key, value]) => ({ key, value })) });
    const { keys } = await readConfiguration(alice, { root });
    for (const [key, value] of values) expect(keys.get(key)?.value.equals(value), key).toBe(true);
    for (const key of ['one', 'two']) {
      expect((await alice.getAcl(`${root}/secret/${key}`)).acl.map(formatAclEntry)).toEqual(
        ALICE_ACL.map(formatAclEntry),
      );
    }
    const seen = await readConfiguration(bob, { root });
    expect([[...seen.keys.keys()], seen.denied]).toEqual([['app/bytes', 'app/text'], [`${root}/secret`]]);
  });

  itInSoak('is followed across lost connections and expired sessions', async () => {
    const root = '/followed';
    const writer = await open();
    const proxy = await openServerProxy(servers);
    const end = new AbortController();
    const following = followConfiguration(
      {
        open: () => openSession({ servers: [proxy.address], sessionTimeoutMs: 4000, timeoutMs: 3000 }),
        signal: end.signal,
      },
      { root, settleMs: 20 },
    );
    const next = async (): Promise<string[]> =>
      Array.from((await following.next()).value.keys.values(), ({ value }) => value.toString());
    expect(await next()).toEqual([]);
    await setAll(writer, root, 'zkd');
    expect(await next()).toEqual(KEYS.map(() => 'zkd'));
    await writer.set(`${root}/app/a`, Buffer.from('other'));
    expect(await next()).toEqual(['other', 'zkd', 'zkd', 'zkd']);
    proxy.drop();
    await setAll(writer, root, 'dropped');
    expect(await next()).toEqual(KEYS.map(() => 'dropped'));
    proxy.become('cut');
    await writer.set(`${root}/app/a`, Buffer.from('away'));
    // The outage is longer than the session timeout.
    setTimeout(() => proxy.become('open'), 5500);
    expect(await next()).toEqual(['away', 'dropped', 'dropped', 'dropped']);
    end.abort(new ZkdError('interrupted', 'Enough'));
    await expect(following.next()).rejects.toThrow('Enough');
    await proxy.close();
  });
});

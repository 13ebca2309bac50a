/**
 * The behaviour that zkd's modules rely on in a ZooKeeper session. The tests run against the fake and the real session,
 * so that the two cannot drift apart.
 */
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { ZkdError } from '../../../src/errors.js';
import type { SessionReason } from '../../../src/reasons.js';
import {
  digestId,
  formatAclEntry,
  OPEN_ACL,
  type AclEntry,
  type SessionOptions,
  type TransactionStep,
  type ZooKeeperSession,
} from '../../../src/zookeeper/index.js';

export interface OpenOptions extends Pick<SessionOptions, 'auth' | 'chroot' | 'timeoutMs' | 'sessionTimeoutMs'> {
  /** Whether the test is going to break the session's connection. */
  readonly isBreakable?: true;
}

/** What the suite needs besides sessions. */
export interface SessionSubject {
  /** Whether the sessions can watch entire trees. */
  readonly watchesTrees: boolean;
  open(options?: OpenOptions): Promise<ZooKeeperSession>;
  /** Drops the connection of a breakable session, and blocks new ones until `reconnect`. */
  disconnect(session: ZooKeeperSession): Promise<void>;
  reconnect(session: ZooKeeperSession): Promise<void>;
  /** Expires the session on the server, and lets the session find out. */
  expire(session: ZooKeeperSession): Promise<void>;
  close(): Promise<void>;
}

const EXIT_CODES: Readonly<Partial<Record<SessionReason, string>>> = {
  'no-node': 'not-found',
  'node-exists': 'conflict',
  'bad-version': 'conflict',
  'not-empty': 'conflict',
  'no-children-for-ephemerals': 'conflict',
  'no-auth': 'denied',
  'invalid-acl': 'usage',
  'invalid-path': 'usage',
  'too-large': 'usage',
  'session-expired': 'zookeeper-unavailable',
  'connection-lost': 'zookeeper-unavailable',
  closed: 'failure',
};

const bytes = (text: string): Buffer => Buffer.from(text);
const ALICE = { scheme: 'digest', credential: 'alice:wonder' };
const BOB = { scheme: 'digest', credential: 'bob:builder' };
const entry = (credential: string, permissions: AclEntry['permissions']): AclEntry => ({
  scheme: 'digest',
  id: digestId(credential),
  permissions,
});
const ALL = OPEN_ACL[0]?.permissions ?? [];
/** Sorts the permissions, because their order does not matter. */
const asText = (acl: readonly AclEntry[]): string[] => acl.map(formatAclEntry);

/** Several suites run on the same servers. */
let count = 0;

/** Runs the contract for one way to open sessions. */
export function describeSession(name: string, makeSubject: () => Promise<SessionSubject>): void {
  describe(`the session contract of ${name}`, () => {
    let subject: SessionSubject;
    let session: ZooKeeperSession;
    let root: string;
    const opened: ZooKeeperSession[] = [];
    const open = async (options?: OpenOptions): Promise<ZooKeeperSession> => {
      const made = await subject.open(options);
      opened.push(made);
      return made;
    };
    const rejection = async (attempt: Promise<unknown>, reason: SessionReason, path?: string): Promise<ZkdError> => {
      const error: unknown = await attempt.then(
        (value) => expect.fail(`fulfilled with ${JSON.stringify(value)}, should be refused as ${reason}`),
        (thrown: unknown) => thrown,
      );
      if (!(error instanceof ZkdError)) throw error;
      expect(error.details['reason'], error.message).toBe(reason);
      if (path !== undefined) expect(error.details['path']).toBe(path);
      if (EXIT_CODES[reason]) expect(error.code).toBe(EXIT_CODES[reason]);
      return error;
    };

    beforeAll(async () => {
      subject = await makeSubject();
      session = await subject.open();
    });
    afterAll(async () => {
      await session.close();
      await subject.close();
    });
    afterEach(async () => {
      await Promise.all(opened.splice(0).map((one) => one.close()));
    });
    const fresh = async (): Promise<string> => {
      root = `/contract-${process.pid}-${++count}`;
      await session.create(root, bytes(''));
      return root;
    };

    it('reads what it wrote, byte for byte, with its stat', async () => {
      await fresh();
      const data = Buffer.from(Array.from({ length: 256 }, (_, index) => index));
      expect(await session.create(`${root}/a`, data)).toBe(`${root}/a`);
      const node = await session.get(`${root}/a`);
      expect(Buffer.compare(node.data, data)).toBe(0);
      expect(node.stat).toMatchObject({
        version: 0,
        cversion: 0,
        aversion: 0,
        kind: 'persistent',
        ephemeralOwner: null,
        ttlMs: null,
      });
      expect(node.stat).toMatchObject({ dataLength: 256, numChildren: 0, czxid: node.stat.mzxid });
      expect(node.stat.czxid).toMatch(/^0x[0-9a-f]+$/);
      expect(new Date(node.stat.ctime).toISOString()).toBe(node.stat.ctime);
      expect(await session.exists(`${root}/a`)).toEqual(node.stat);
    });

    it('returns the stat of a node that it creates, and rejects one that already exists', async () => {
      await fresh();
      const stat = await session.createWithStat(`${root}/a`, bytes('abc'));
      expect(stat).toMatchObject({ version: 0, dataLength: 3, kind: 'persistent' });
      expect(await session.get(`${root}/a`)).toEqual({ data: bytes('abc'), stat });
      await rejection(session.createWithStat(`${root}/a`, bytes('')), 'node-exists', `${root}/a`);
      await rejection(session.createWithStat(`${root}/none/a`, bytes('')), 'no-node');
      const below = await open({ chroot: root });
      const created = await below.createWithStat('/b', bytes(''));
      await session.sync(root);
      expect(await session.exists(`${root}/b`)).toEqual(created);
      const acl = [{ scheme: 'world', id: 'anyone', permissions: ['read', 'admin'] }] as const;
      await session.createWithStat(`${root}/c`, bytes(''), acl);
      expect((await session.getAcl(`${root}/c`)).acl).toEqual(acl);
    });

    it('opens a second session that works outside its chroot, with the credentials that were added', async () => {
      await fresh();
      const inner = await open({ chroot: root });
      await inner.authenticate('digest', 'outer:secret');
      const acl = [{ scheme: 'auth', id: '', permissions: ['read', 'create', 'delete'] }] as const;
      await inner.create('/closed', bytes(''), { acl });
      const path = `${root}/closed/child`;
      const outer = await inner.openWithoutChroot();
      await outer.transact([{ kind: 'create', path, data: bytes('x'), acl: OPEN_ACL }]).finally(() => outer.close());
      await inner.sync('/');
      expect((await inner.get('/closed/child')).data).toEqual(bytes('x'));
      await inner.delete('/closed/child');
    });

    it('returns null from exists for a missing node, and fails to read it', async () => {
      await fresh();
      const path = `${root}/none`;
      expect(await session.exists(path)).toBeNull();
      for (const attempt of [
        () => session.get(path),
        () => session.children(path),
        () => session.set(path, bytes('')),
        () => session.delete(path),
        () => session.getAcl(path),
        () => session.setAcl(path, OPEN_ACL),
        () => session.watchChildren(path),
      ]) {
        expect((await rejection(attempt(), 'no-node', path)).message).toContain(`"${path}"`);
      }
      await rejection(session.create(`${path}/child`, bytes('')), 'no-node');
    });

    it('accepts data that is a view into a larger buffer, and empty data', async () => {
      await fresh();
      await session.create(`${root}/view`, new Uint8Array(bytes('abcdef')).subarray(2, 4));
      expect((await session.get(`${root}/view`)).data.toString()).toBe('cd');
      await session.create(`${root}/empty`, new Uint8Array());
      expect((await session.get(`${root}/empty`)).data).toHaveLength(0);
    });

    it('rejects creating an existing node, and deleting one with children', async () => {
      await fresh();
      await session.create(`${root}/a`, bytes(''));
      await rejection(session.create(`${root}/a`, bytes('')), 'node-exists', `${root}/a`);
      await rejection(session.delete(root), 'not-empty', root);
    });

    it('sets and deletes only at the expected version', async () => {
      await fresh();
      await session.create(`${root}/a`, bytes('0'));
      expect(await session.set(`${root}/a`, bytes('1'), { version: 0 })).toMatchObject({ version: 1, dataLength: 1 });
      await rejection(session.set(`${root}/a`, bytes('2'), { version: 0 }), 'bad-version', `${root}/a`);
      expect((await session.set(`${root}/a`, bytes('3'))).version).toBe(2);
      await rejection(session.delete(`${root}/a`, { version: 0 }), 'bad-version');
      expect((await session.get(`${root}/a`)).data.toString()).toBe('3');
      await session.delete(`${root}/a`, { version: 2 });
      expect(await session.exists(`${root}/a`)).toBeNull();
    });

    it('lists children by name, sorted, whatever they are called', async () => {
      await fresh();
      const names = ['b', 'a b', 'ü', 'B', '日本', '%2F', 'a', 'é'];
      await Promise.all(names.map((child) => session.create(`${root}/${child}`, bytes(child))));
      const { children, stat } = await session.children(root);
      expect(children).toEqual([...names].sort());
      expect(stat.numChildren).toBe(names.length);
      for (const child of names) expect((await session.get(`${root}/${child}`)).data.toString()).toBe(child);
    });

    it('rejects invalid paths before it sends anything', async () => {
      await fresh();
      for (const path of [
        '',
        'a',
        `${root}/`,
        `${root}//a`,
        `${root}/.`,
        `${root}/../a`,
        `${root}/a\0b`,
        `${root}/\u0007`,
        `${root}/\u{1F600}`,
      ]) {
        await rejection(session.create(path, bytes('')), 'invalid-path', path);
        await rejection(session.get(path), 'invalid-path', path);
      }
      expect((await session.children(root)).children).toEqual([]);
    });

    it('completes requests in the order in which they were sent', async () => {
      await fresh();
      const created = session.create(`${root}/a`, bytes('1'));
      const listed = session.children(root);
      const changed = session.set(`${root}/a`, bytes('2'));
      const read = session.get(`${root}/a`);
      await Promise.all([created, changed]);
      expect((await listed).children).toEqual(['a']);
      expect(String((await read).data)).toBe('2');
    });

    it('rejects data that is too large for the servers, and stays usable', async () => {
      await fresh();
      await rejection(session.create(`${root}/a`, Buffer.alloc(1_048_576)), 'too-large');
      await session.create(`${root}/a`, Buffer.alloc(1_000_000, 7));
      await rejection(session.set(`${root}/a`, Buffer.alloc(1_048_576)), 'too-large');
      expect((await session.get(`${root}/a`)).data.equals(Buffer.alloc(1_000_000, 7))).toBe(true);
    });

    it('creates nodes of every mode', async () => {
      await fresh();
      for (const mode of ['persistent', 'ephemeral', 'container'] as const) {
        expect(await session.create(`${root}/${mode}`, bytes(mode), { mode })).toBe(`${root}/${mode}`);
      }
      for (const mode of ['persistent-sequential', 'ephemeral-sequential'] as const) {
        const first = await session.create(`${root}/s-`, bytes(''), { mode });
        const second = await session.create(`${root}/s-`, bytes(''), { mode });
        expect([first, second].every((path) => /\/s-\d{10}$/.test(path))).toBe(true);
        expect(second > first).toBe(true);
      }
      expect(await session.create(`${root}/t`, bytes(''), { mode: 'ttl', ttlMs: 600_000 })).toBe(`${root}/t`);
      expect(await session.create(`${root}/t-`, bytes(''), { mode: 'ttl-sequential', ttlMs: 600_000 })).toMatch(
        /\/t-\d{10}$/,
      );
      expect(await session.exists(`${root}/ephemeral`)).toMatchObject({
        kind: 'ephemeral',
        ephemeralOwner: session.id,
      });
      await rejection(session.create(`${root}/ephemeral/a`, bytes('')), 'no-children-for-ephemerals');
    });

    it('requires a time to live in range for the TTL modes, and rejects it for all others', async () => {
      await fresh();
      for (const options of [
        { mode: 'ttl' },
        { ttlMs: 5 },
        { mode: 'ttl', ttlMs: 0 },
        { mode: 'ttl', ttlMs: 2 ** 31 },
      ] as const) {
        await expect(session.create(`${root}/a`, bytes(''), options)).rejects.toMatchObject({ code: 'usage' });
      }
      expect(await session.exists(`${root}/a`)).toBeNull();
    });

    it('removes its ephemeral nodes when it is closed', async () => {
      await fresh();
      const other = await open();
      await other.create(`${root}/e`, bytes(''), { mode: 'ephemeral' });
      await session.sync(root);
      expect(await session.exists(`${root}/e`)).toMatchObject({ ephemeralOwner: other.id });
      await other.close();
      // This must happen before the session timeout of 4 s. The client of the npm package does not wait for the reply.
      await expect.poll(() => session.exists(`${root}/e`), { timeout: 3000 }).toBeNull();
    });

    it('creates a node with an ACL that restricts other sessions', async () => {
      await fresh();
      const acl = [entry(ALICE.credential, ALL)];
      await session.create(`${root}/closed`, bytes('secret'), { acl });
      await rejection(session.get(`${root}/closed`), 'no-auth', `${root}/closed`);
      await rejection(session.set(`${root}/closed`, bytes('')), 'no-auth');
      await rejection(session.getAcl(`${root}/closed`), 'no-auth');
      await rejection(session.watchNode(`${root}/closed`), 'no-auth');
      const alice = await open({ auth: [ALICE] });
      await alice.sync(root);
      expect((await alice.get(`${root}/closed`)).data.toString()).toBe('secret');
      expect(asText((await alice.getAcl(`${root}/closed`)).acl)).toEqual(asText(acl));
      const bob = await open({ auth: [BOB] });
      await rejection(bob.get(`${root}/closed`), 'no-auth');
    });

    it('creates a node with data and an ACL that lets nobody write it', async () => {
      await fresh();
      const acl: AclEntry[] = [{ scheme: 'world', id: 'anyone', permissions: ['read'] }];
      for (const one of [session, await open({ auth: [ALICE] })]) {
        const path = await one.create(`${root}/r-`, bytes('fixed'), { acl, mode: 'persistent-sequential' });
        expect((await one.get(path)).data.toString()).toBe('fixed');
        expect(asText((await one.getAcl(path)).acl)).toEqual(asText(acl));
        await rejection(one.set(path, bytes('other')), 'no-auth');
      }
    });

    it('applies all steps of a transaction or none, and reports the one that failed', async () => {
      await fresh();
      const create = (path: string, data = '', acl: readonly AclEntry[] = OPEN_ACL): TransactionStep => ({
        kind: 'create',
        path,
        data: bytes(data),
        acl,
      });
      const alice = await open({ auth: [ALICE] });
      const hers = [entry(ALICE.credential, ALL)];
      await alice.transact([
        create(`${root}/a`, 'ü'),
        create(`${root}/a/b`, 'secret', hers),
        { kind: 'delete', path: `${root}/a/b` },
      ]);
      await alice.transact([create(`${root}/a/c`, 'secret', hers)]);
      await alice.transact([]);
      expect((await alice.get(`${root}/a`)).data.toString()).toBe('ü');
      expect((await alice.children(`${root}/a`)).children).toEqual(['c']);
      expect(asText((await alice.getAcl(`${root}/a/c`)).acl)).toEqual(asText(hers));
      await session.sync(root);
      await rejection(session.get(`${root}/a/c`), 'no-auth');
      for (const [step, reason] of [
        [create(`${root}/a`), 'node-exists'],
        [create(`${root}/none/x`), 'no-node'],
        [{ kind: 'delete', path: `${root}/a` }, 'not-empty'],
        [{ kind: 'delete', path: `${root}/none` }, 'no-node'],
        [create(`${root}/y`, '', [{ scheme: 'nonsense', id: 'x', permissions: ['read'] }]), 'invalid-acl'],
        [create(`${root}/z`, '', []), 'invalid-acl'],
        [create(`${root}/a//b`), 'invalid-path'],
      ] as const) {
        const error = await rejection(
          session.transact([create(`${root}/new`), step, create(`${root}/newer`)]),
          reason,
          step.path,
        );
        if (reason !== 'invalid-path') expect(error.details['outcome']).toBe('not-applied');
      }
      await rejection(
        session.transact([create(`${root}/1`, 'x'.repeat(600_000)), create(`${root}/2`, 'x'.repeat(600_000))]),
        'too-large',
      );
      expect((await session.children(root)).children).toEqual(['a']);
    });

    it('sets, deletes and checks at expected versions in a transaction, and gives all its steps one zxid', async () => {
      await fresh();
      const a = `${root}/a`;
      const b = `${root}/b`;
      const c = `${root}/c`;
      for (const path of [a, b, c]) await session.create(path, bytes('0'));
      await session.transact([
        { kind: 'check', path: c, version: 0 },
        { kind: 'set', path: a, data: bytes('1'), version: 0 },
        { kind: 'set', path: a, data: bytes('2'), version: 1 },
        { kind: 'set', path: c, data: bytes('') },
        { kind: 'delete', path: b, version: 0 },
        { kind: 'create', path: b, data: bytes('new'), acl: OPEN_ACL },
        { kind: 'check', path: b },
      ]);
      const first = await session.get(a);
      const second = await session.get(b);
      const third = await session.get(c);
      expect([first, second, third].map(({ data, stat }) => [data.toString(), stat.version])).toEqual([
        ['2', 2],
        ['new', 0],
        ['', 1],
      ]);
      expect(new Set([first.stat.mzxid, second.stat.czxid, third.stat.mzxid]).size).toBe(1);
      const change: TransactionStep = { kind: 'set', path: a, data: bytes('never') };
      for (const [step, reason] of [
        [{ kind: 'check', path: a, version: 1 }, 'bad-version'],
        [{ kind: 'check', path: `${root}/none` }, 'no-node'],
        [{ kind: 'set', path: c, data: bytes(''), version: 0 }, 'bad-version'],
        [{ kind: 'set', path: `${root}/none`, data: bytes('') }, 'no-node'],
        [{ kind: 'delete', path: b, version: 1 }, 'bad-version'],
      ] as const) {
        const error = await rejection(session.transact([change, step, change]), reason, step.path);
        expect(error.details['outcome']).toBe('not-applied');
      }
      await expect(session.transact([{ kind: 'check', path: a, version: -1 }])).rejects.toMatchObject({
        code: 'usage',
      });
      expect(await session.get(a)).toEqual(first);
    });

    it('checks the permission for each step of a transaction, even if a later one fails', async () => {
      await fresh();
      const readable: AclEntry[] = [{ scheme: 'world', id: 'anyone', permissions: ['read'] }];
      await session.transact([
        { kind: 'create', path: `${root}/fixed`, data: bytes('x'), acl: readable },
        { kind: 'create', path: `${root}/closed`, data: bytes('x'), acl: [entry(ALICE.credential, ALL)] },
      ]);
      const last: TransactionStep = { kind: 'check', path: root, version: 7 };
      await rejection(session.transact([{ kind: 'check', path: `${root}/fixed` }, last]), 'bad-version', root);
      await rejection(
        session.transact([{ kind: 'set', path: `${root}/fixed`, data: bytes('') }, last]),
        'no-auth',
        `${root}/fixed`,
      );
      await rejection(session.transact([{ kind: 'check', path: `${root}/closed` }, last]), 'no-auth', `${root}/closed`);
    });

    it('reads what a transaction wrote, and transacts on what it wrote', async () => {
      await fresh();
      for (let round = 0; round < 20; round++) {
        const path = `${root}/${round}`;
        await session.create(path, bytes(''));
        await session.transact([{ kind: 'create', path: `${path}/a`, data: bytes(String(round)), acl: OPEN_ACL }]);
        expect((await session.get(`${path}/a`)).data.toString()).toBe(String(round));
        expect((await session.children(path)).children).toEqual(['a']);
      }
    });

    it('reads many nodes at once, also those it has just written', async () => {
      await fresh();
      const names = Array.from({ length: 200 }, (_, index) => String(index));
      await Promise.all(names.map((child) => session.create(`${root}/${child}`, bytes(child))));
      await Promise.all(names.map((child) => session.set(`${root}/${child}`, bytes(`${child}!`))));
      const read = names.map((child) => session.get(`${root}/${child}`));
      const others = [session.exists(`${root}/7`), session.exists(`${root}/none`), session.children(root)] as const;
      const denied = rejection(session.get(`${root}/none`), 'no-node', `${root}/none`);
      expect((await Promise.all(read)).map(({ data }) => data.toString())).toEqual(names.map((child) => `${child}!`));
      const [there, none, listed] = await Promise.all(others);
      expect([there?.version, none, listed.children]).toEqual([1, null, [...names].sort()]);
      expect(await session.exists(`${root}/7`)).toEqual(there);
      await denied;
    });

    it('sets an ACL only at the expected version', async () => {
      await fresh();
      const alice = await open({ auth: [ALICE] });
      await alice.create(`${root}/a`, bytes(''));
      expect(asText((await alice.getAcl(`${root}/a`)).acl)).toEqual(asText(OPEN_ACL));
      const acl = [entry(ALICE.credential, ALL), { scheme: 'world', id: 'anyone', permissions: ['read' as const] }];
      expect((await alice.setAcl(`${root}/a`, acl, { version: 0 })).aversion).toBe(1);
      await rejection(alice.setAcl(`${root}/a`, OPEN_ACL, { version: 0 }), 'bad-version');
      const now = await alice.getAcl(`${root}/a`);
      expect([asText(now.acl), now.stat.aversion]).toEqual([asText(acl), 1]);
      expect((await alice.setAcl(`${root}/a`, OPEN_ACL)).aversion).toBe(2);
    });

    it('rejects an invalid ACL, and leaves no node behind', async () => {
      await fresh();
      const nonsense: AclEntry = { scheme: 'nonsense', id: 'x', permissions: ['read'] };
      const nobody: AclEntry = { scheme: 'auth', id: '', permissions: ['read'] };
      for (const acl of [[], [nonsense], [nobody]]) {
        await rejection(session.create(`${root}/a`, bytes('secret'), { acl }), 'invalid-acl');
        await rejection(session.setAcl(root, acl), 'invalid-acl');
      }
      expect((await session.children(root)).children).toEqual([]);
    });

    it('fires a watch on a node once: created, changed, deleted', async () => {
      await fresh();
      const path = `${root}/w`;
      await rejection(session.watchNode(path, { isExpected: true }), 'no-node', path);
      const created = await session.watchNode(path);
      expect(created.node).toBeNull();
      await session.create(path, bytes('1'));
      expect(await created.watch.next()).toBe('fired');
      const changed = await session.watchNode(path);
      expect(changed.node?.data.toString()).toBe('1');
      const twin = await session.watchNode(path, { isExpected: true });
      expect(twin.node?.data.toString()).toBe('1');
      await session.set(path, bytes('2'));
      expect(await changed.watch.next()).toBe('fired');
      expect(await twin.watch.next()).toBe('fired');
      const deleted = await session.watchNode(path);
      await session.delete(path);
      expect(await deleted.watch.next()).toBe('fired');
      expect([created, changed, twin, deleted].map(({ watch }) => watch.sawDeletion)).toEqual([
        false,
        false,
        false,
        true,
      ]);
      for (const { watch } of [created, changed, twin, deleted]) await rejection(watch.next(), 'closed', path);
    });

    it('rejects next() on a watch that has fired, and sends it no connection signals', async () => {
      await fresh();
      const other = await open({ isBreakable: true });
      const { watch } = await other.watchNode(root);
      const first = watch.next();
      const second = rejection(watch.next(), 'closed', root);
      await session.set(root, bytes('changed'));
      expect(await first).toBe('fired');
      await second;
      await subject.disconnect(other);
      await subject.reconnect(other);
      await rejection(watch.next(), 'closed', root);
    });

    it('fires a watch on children when one is added or removed, and when the node is deleted', async () => {
      await fresh();
      const other = await open();
      const created = await session.watchChildren(root);
      expect(created.children).toEqual([]);
      await other.create(`${root}/c`, bytes(''));
      expect(await created.watch.next()).toBe('fired');
      const gone = await session.watchChildren(root);
      expect(gone.children).toEqual(['c']);
      await other.set(`${root}/c`, bytes('data'));
      await other.delete(`${root}/c`);
      expect(await gone.watch.next()).toBe('fired');
      const ended = await session.watchChildren(root);
      await other.delete(root);
      expect(await ended.watch.next()).toBe('fired');
    });

    it('sees after sync what another session has done', async () => {
      await fresh();
      const other = await open();
      for (let round = 0; round < 10; round++) {
        await session.set(root, bytes(String(round)));
        await other.sync(root);
        expect((await other.get(root)).data.toString()).toBe(String(round));
      }
    });

    it('sees after sync what another session has done, however many reads are in flight', async () => {
      await fresh();
      const other = await open();
      const names = Array.from({ length: 40 }, (_, index) => `${root}/${index}`);
      for (const path of names) await session.create(path, bytes(''));
      for (let round = 0; round < 10; round++) {
        await Promise.all(names.map((path) => session.set(path, bytes(String(round)))));
        await other.sync(root);
        const read = await Promise.all(names.map((path) => other.get(path)));
        expect(new Set(read.map(({ data }) => data.toString()))).toEqual(new Set([String(round)]));
      }
    });

    it('sees the tree below its chroot only', async () => {
      await fresh();
      const other = await open({ chroot: root });
      expect([other.chroot, session.chroot, (await open({ chroot: '/' })).chroot]).toEqual([root, null, null]);
      expect(await other.create('/a', bytes('x'))).toBe('/a');
      expect(await other.create('/a/s-', bytes(''), { mode: 'persistent-sequential' })).toBe('/a/s-0000000000');
      await session.sync(root);
      expect((await session.get(`${root}/a`)).data.toString()).toBe('x');
      expect((await other.children('/')).children).toEqual(['a']);
      for (const path of ['/a', '/']) expect(asText((await other.getAcl(path)).acl)).toEqual(asText(OPEN_ACL));
      const { watch } = await other.watchNode('/a');
      await session.set(`${root}/a`, bytes('y'));
      expect(await watch.next()).toBe('fired');
      await rejection(watch.next(), 'closed', '/a');
      await rejection(other.get('/none'), 'no-node', '/none');
    });

    it('has many requests in flight at once, and gives each its own reply', async () => {
      await fresh();
      const numbers = Array.from({ length: 500 }, (_, index) => index);
      await Promise.all(numbers.map((number) => session.create(`${root}/${number}`, bytes(`data ${number}`))));
      const read = await Promise.all(numbers.map((number) => session.get(`${root}/${number}`)));
      expect(read.map(({ data }) => data.toString())).toEqual(numbers.map((number) => `data ${number}`));
      const mixed = await Promise.allSettled(numbers.map((number) => session.get(`${root}/${number * 2}`)));
      expect(mixed.filter(({ status }) => status === 'rejected')).toHaveLength(250);
      await Promise.all(numbers.map((number) => session.delete(`${root}/${number}`)));
      expect((await session.children(root)).children).toEqual([]);
    });

    it('waits for pending requests when it is closed, and rejects later ones', async () => {
      await fresh();
      const other = await open();
      // Few, because `close` waits two seconds at most, also on a busy machine.
      const writes = Array.from({ length: 5 }, (_, index) => other.create(`${root}/${index}`, bytes('')));
      const closed = other.close();
      await Promise.all([...writes, closed, other.close()]);
      expect(other.state).toBe('closed');
      await rejection(other.get(root), 'closed', root);
      await rejection(other.create(`${root}/x`, bytes('')), 'closed');
      await session.sync(root);
      expect((await session.children(root)).children).toHaveLength(5);
    });

    it('reports each change in a watched tree before it can be read, or returns null if that is not supported', async () => {
      await fresh();
      const other = await open({ isBreakable: true });
      const changes: string[] = [];
      const watch = await other.watchTree(`${root}/a`, ({ type, path }) =>
        changes.push(`${type} ${path.slice(root.length)}`),
      );
      expect(watch !== null).toBe(subject.watchesTrees);
      if (!watch) return;
      expect(watch.zxid).toBeGreaterThanOrEqual(BigInt((await other.get(root)).stat.czxid));
      const expectChanges = async (...expected: string[]): Promise<void> => {
        await other.sync(root);
        await other.get(root);
        expect(changes.splice(0)).toEqual(expected);
      };
      await session.create(`${root}/a`, bytes(''));
      await session.create(`${root}/a/b`, bytes(''));
      await session.create(`${root}/ab`, bytes(''));
      await session.set(`${root}/a/b`, bytes('x'));
      await session.set(`${root}/a/b`, bytes('y'));
      await expectChanges('created /a', 'created /a/b', 'changed /a/b', 'changed /a/b');
      await session.delete(`${root}/a/b`);
      await session.delete(`${root}/a`);
      await expectChanges('deleted /a/b', 'deleted /a');

      await subject.disconnect(other);
      expect(await watch.connection.next()).toBe('disconnected');
      await session.create(`${root}/a`, bytes(''));
      await subject.reconnect(other);
      expect(await watch.connection.next()).toBe('connected');
      await expectChanges();
      await session.set(`${root}/a`, bytes('x'));
      await expectChanges('changed /a');
      await other.close();
      await rejection(watch.connection.next(), 'closed');
    });

    it('ends its watches when it is closed', async () => {
      await fresh();
      const other = await open();
      const { watch } = await other.watchNode(root);
      const waiting = rejection(watch.next(), 'closed');
      await other.close();
      await waiting;
      await rejection(watch.next(), 'closed');
    });

    it('survives a reconnect: requests wait, and watches stay set and fire for missed changes', async () => {
      await fresh();
      const other = await open({ isBreakable: true });
      const { watch } = await other.watchNode(root);
      await other.create(`${root}/e`, bytes(''), { mode: 'ephemeral' });
      await subject.disconnect(other);
      expect(await watch.next()).toBe('disconnected');
      expect(other.state).toBe('disconnected');
      const waiting = [other.get(root), other.create(`${root}/late`, bytes('late'))];
      await session.set(root, bytes('meanwhile'));
      await subject.reconnect(other);
      await Promise.all(waiting);
      expect(await watch.next()).toBe('connected');
      expect(await watch.next()).toBe('fired');
      expect(other.state).toBe('connected');
      expect(await session.exists(`${root}/e`)).toMatchObject({ ephemeralOwner: other.id });
    });

    it('times out a request while there is no connection', async () => {
      await fresh();
      const other = await open({ timeoutMs: 2500, sessionTimeoutMs: 10_000, isBreakable: true });
      await subject.disconnect(other);
      const error = await rejection(other.create(`${root}/a`, bytes('')), 'connection-lost');
      expect(error.details['outcome'] ?? 'not-applied').toBe('not-applied');
      await rejection(other.get(root), 'connection-lost');
      await subject.reconnect(other);
      await session.sync(root);
      expect(await session.exists(`${root}/a`)).toBeNull();
    });

    it('reports its expiry to all requests and watches', async () => {
      await fresh();
      const other = await open({ isBreakable: true });
      await other.create(`${root}/e`, bytes(''), { mode: 'ephemeral' });
      const { watch } = await other.watchNode(root);
      await subject.expire(other);
      expect(other.state).toBe('expired');
      const signals = async (): Promise<never> => {
        for (;;) await watch.next();
      };
      await rejection(signals(), 'session-expired');
      await rejection(other.get(root), 'session-expired');
      await rejection(other.create(`${root}/a`, bytes('')), 'session-expired');
      await session.sync(root);
      expect((await session.children(root)).children).toEqual([]);
      await other.close();
    });
  });
}

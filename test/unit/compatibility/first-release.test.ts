/**
 * Checks that the first release (commit 7f17deb) and the current zkd can read each other's data. The parsing rules of
 * that release are repeated here. They must never be relaxed, because that release cannot change.
 */
import { describe, expect, it } from 'vitest';
import { createBackupEntry } from '../../../src/services/configuration/delivery/backup.js';
import {
  readRecord,
  recordPath,
  writeRecord,
  type TargetRecord,
} from '../../../src/services/configuration/delivery/delivery-records.js';
import { formatState, parseState } from '../../../src/services/configuration/store/state.js';
import { formatRecord, parseRecord, type ZkdRecord } from '../../../src/services/registry/records/records.js';
import { declareSelf, readDeclaration } from '../../../src/servers/sessions/declared-owner.js';
import { FakeZooKeeper, openFakeSession } from '../../fakes/fake-session.js';

type Fields = Record<string, unknown>;
const json = (text: string): Fields => JSON.parse(text) as Fields;

/** The parsers of the first release. Each returns the fields that it reads, or undefined if it rejects the data. */
const FIRST = {
  state(text: string) {
    const { revision, by, at, pending, recent } = json(text);
    return Number.isInteger(revision) && Array.isArray(recent) ? { revision, by, at, pending, recent } : undefined;
  },
  /** This parser returns the entire record. */
  target(text: string) {
    const record = json(text);
    const isOurs =
      record['container'] !== undefined &&
      record['path'] !== undefined &&
      record['engine'] &&
      record['source'] &&
      record['root'] !== undefined;
    return isOurs ? record : undefined;
  },
  own(text: string) {
    const { tags, metadata, weight, container, engine, keeper } = json(text)['zkd'] as Fields;
    return { tags, metadata, weight, container, engine, keeper };
  },
  declaration(text: string) {
    if (!text.startsWith('{"zkd":')) return undefined;
    const { host, pid, container, job, permits } = json(text)['zkd'] as Fields;
    return { host, pid, container, job, permits };
  },
  kept(text: string) {
    const { unproven, file } = json(text);
    return Array.isArray(unproven) && file !== undefined ? { unproven, file } : undefined;
  },
};

const AT = '2026-01-02T03:04:05.000Z';

describe('the state of a configuration', () => {
  const STATE = {
    revision: 2,
    by: 'ann@host',
    at: AT,
    pending: null,
    recent: [
      { id: 'b', keys: ['app/a'] },
      { id: 'a', keys: null },
    ],
  };

  it('is read the same way by both releases', () => {
    expect(FIRST.state(formatState(STATE).toString())).toEqual(STATE);
    const { revision, at, by, pending, recent } = STATE;
    const first = JSON.stringify({ revision, at, by, pending, recent });
    expect(parseState('/x', Buffer.from(first))).toMatchObject(STATE);
  });
});

describe('the record of a target', () => {
  const RECORD: TargetRecord = {
    engine: { id: 'E', name: 'host' },
    container: 'web-1',
    path: '/app.env',
    service: null,
    isSecret: false,
    root: '/config',
    registry: '/docker',
    source: { kind: 'keys', prefix: 'app', format: 'dotenv' },
    applied: { version: '0123456789ab', at: AT, containerId: 'a'.repeat(64), told: null, by: null },
  };

  it('is read the same way by both releases', async () => {
    const server = new FakeZooKeeper();
    const session = await openFakeSession(server);
    const path = recordPath(RECORD);
    await writeRecord(session, RECORD, { isNew: true });
    expect(FIRST.target(server.text(path) ?? '')).toMatchObject(RECORD);
    server.put(path, { data: JSON.stringify(RECORD) });
    expect(await readRecord(session, path)).toEqual(RECORD);
  });
});

describe('the record of an instance', () => {
  const OWN: ZkdRecord = {
    service: 'web',
    id: 'web-1',
    address: '172.18.0.5',
    port: 80,
    registeredAtMs: 0,
    payload: 'none',
    tags: ['a'],
    metadata: { zone: 'a' },
    weight: 3,
    container: { id: 'a'.repeat(64), name: 'web-1', image: 'web:1' },
    engine: { id: 'E', name: 'host' },
    isAgentManaged: true,
  };

  it('is read the same way by both releases', () => {
    const { tags, metadata, weight, container, engine } = OWN;
    const own = { tags, metadata, weight, container, engine, keeper: 'agent' };
    expect(FIRST.own(formatRecord(OWN))).toEqual(own);
    const first = JSON.stringify({ ...json(formatRecord(OWN)), zkd: own });
    expect(parseRecord('/docker/web/web-1', Buffer.from(first))).toEqual(
      parseRecord('/docker/web/web-1', Buffer.from(formatRecord(OWN))),
    );
  });
});

describe('the owner information of a lock holder', () => {
  it('is read the same way by both releases', () => {
    const written = declareSelf({ BUILD_URL: 'https://ci/7' }, 3).toString();
    expect(FIRST.declaration(written)).toMatchObject({ pid: process.pid, job: 'https://ci/7', permits: 3 });
    const first = JSON.stringify({ zkd: FIRST.declaration(written) });
    expect(readDeclaration(Buffer.from(first))).toEqual(readDeclaration(Buffer.from(written)));
  });
});

describe('the backup of a delivered file', () => {
  it('can be read by the first release', () => {
    const before = { path: '/a', mode: 0o600, uid: 7, gid: 8, content: Buffer.from('old') };
    const { content } = createBackupEntry({ path: '/a', current: before, backup: before, unproven: ['x'] }, 'y');
    const file = { ...before, content: before.content.toString('base64') };
    expect(FIRST.kept(content?.toString() ?? '')).toEqual({ unproven: ['x', 'y'], file });
  });
});

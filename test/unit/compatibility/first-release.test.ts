/**
 * Old and new zkd side by side: what is written today is taken by the readers of commit 7f17deb, whose rules are
 * repeated here, and what that commit wrote is read today. Not one of these rules may be made laxer: that commit does
 * not change any more.
 */
import { describe, expect, it } from 'vitest';
import { createBackupEntry } from '../../../src/configuration/delivery/backup.js';
import {
  readRecord,
  recordPath,
  writeRecord,
  type TargetRecord,
} from '../../../src/configuration/delivery/delivery-records.js';
import { formatState, parseState } from '../../../src/configuration/store/state.js';
import { formatRecord, parseRecord, type ZkdRecord } from '../../../src/registry/records/records.js';
import { declareSelf, readDeclaration } from '../../../src/sessions/declared-owner.js';
import { FakeZooKeeper, openFakeSession } from '../../fakes/fake-session.js';

type Fields = Record<string, unknown>;
const json = (text: string): Fields => JSON.parse(text) as Fields;

/** What that commit takes out of what it reads; undefined where it takes nothing. */
const FIRST = {
  state(text: string) {
    const { revision, by, at, pending, recent } = json(text);
    return Number.isInteger(revision) && Array.isArray(recent) ? { revision, by, at, pending, recent } : undefined;
  },
  /** It hands on the whole record. */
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

  it('is the same to both', () => {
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

  it('is the same to both', async () => {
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

  it('is the same to both', () => {
    const { tags, metadata, weight, container, engine } = OWN;
    const own = { tags, metadata, weight, container, engine, keeper: 'agent' };
    expect(FIRST.own(formatRecord(OWN))).toEqual(own);
    const first = JSON.stringify({ ...json(formatRecord(OWN)), zkd: own });
    expect(parseRecord('/docker/web/web-1', Buffer.from(first))).toEqual(
      parseRecord('/docker/web/web-1', Buffer.from(formatRecord(OWN))),
    );
  });
});

describe('what a holder says of itself', () => {
  it('is the same to both', () => {
    const written = declareSelf({ BUILD_URL: 'https://ci/7' }, 3).toString();
    expect(FIRST.declaration(written)).toMatchObject({ pid: process.pid, job: 'https://ci/7', permits: 3 });
    const first = JSON.stringify({ zkd: FIRST.declaration(written) });
    expect(readDeclaration(Buffer.from(first))).toEqual(readDeclaration(Buffer.from(written)));
  });
});

describe('the file from before', () => {
  it('is taken by that commit', () => {
    const before = { path: '/a', mode: 0o600, uid: 7, gid: 8, content: Buffer.from('old') };
    const { content } = createBackupEntry({ path: '/a', current: before, backup: before, unproven: ['x'] }, 'y');
    const file = { ...before, content: before.content.toString('base64') };
    expect(FIRST.kept(content?.toString() ?? '')).toEqual({ unproven: ['x', 'y'], file });
  });
});

/** Checks that the current zkd reads the records that the first release (commit 7f17deb) wrote. */
import { describe, expect, it } from 'vitest';
import {
  readRecord,
  recordPath,
  type TargetRecord,
} from '../../../src/services/configuration/delivery/delivery-records.js';
import { parseState } from '../../../src/services/configuration/store/state.js';
import { formatRecord, parseRecord, type ZkdRecord } from '../../../src/services/registry/records/records.js';
import { readDeclaration } from '../../../src/servers/sessions/declared-owner.js';
import { FakeZooKeeper, openFakeSession } from '../../fakes/fake-session.js';

type Fields = Record<string, unknown>;
const json = (text: string): Fields => JSON.parse(text) as Fields;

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

  it('is read without a version', () => {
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

  it('is read without a version', async () => {
    const server = new FakeZooKeeper();
    const session = await openFakeSession(server);
    const path = recordPath(RECORD);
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

  it('is read without a version', () => {
    const { tags, metadata, weight, container, engine } = OWN;
    const own = { tags, metadata, weight, container, engine, keeper: 'agent' };
    const first = JSON.stringify({ ...json(formatRecord(OWN)), zkd: own });
    expect(parseRecord('/docker/web/web-1', Buffer.from(first))).toEqual(
      parseRecord('/docker/web/web-1', Buffer.from(formatRecord(OWN))),
    );
  });
});

describe('the owner information of a lock holder', () => {
  it('is read without a version', () => {
    const owner = { host: 'worker-1', pid: 7, container: null, job: 'https://ci/7' };
    expect(readDeclaration(Buffer.from(JSON.stringify({ zkd: { ...owner, permits: 3 } })))).toEqual(owner);
  });
});

/**
 * Data that a newer zkd has stored: unknown fields survive every write of this zkd, and a later format version is
 * rejected without any change (docs/upgrading.md).
 */
import { beforeEach, describe, expect, it } from 'vitest';
import { SCHEMA as BALANCER_SCHEMA } from '../../../src/services/balancer/model/names.js';
import { formatConfiguration } from '../../../src/services/balancer/haproxy/configuration.js';
import { DEFAULTS, readLiveSettings } from '../../../src/services/balancer/model/settings.js';
import { readWithBackup, createBackupEntry } from '../../../src/services/configuration/delivery/backup.js';
import {
  readRecord,
  recordPath,
  writeRecord,
  type TargetRecord,
} from '../../../src/services/configuration/delivery/delivery-records.js';
import { versionOf } from '../../../src/services/configuration/delivery/delivery-source.js';
import { assessHolder, checkHoldersGone } from '../../../src/services/recipes/inspect/break-lock.js';
import type { QueuedNode } from '../../../src/services/recipes/inspect/contender.js';
import { planRegistration } from '../../../src/services/registry/agent/register.js';
import { planRegisterOnce } from '../../../src/services/registry/agent/register-once.js';
import { newerFormatError } from '../../../src/runtime/stored-format.js';
import type { SessionsView } from '../../../src/servers/sessions/index.js';
import { FakeEngine } from '../../fakes/fake-engine.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { FakeZooKeeper, openFakeSession } from '../../fakes/fake-session.js';
import { changeText, createConfigurationWorld, readText } from '../../support/worlds/configuration-world.js';
import { createWorld } from '../../support/worlds/ensemble-world.js';
import { failureOf } from '../../support/failure-of.js';

useFakeHostPorts();

const NEWER = { code: 'refused', details: { reason: 'newer-format' } };
const json = (text: string | undefined): Record<string, unknown> => JSON.parse(text ?? '{}') as Record<string, unknown>;

describe('a format version', () => {
  it.each([undefined, 1, 2, '1', '2'])('%j can be read by a zkd that supports version 2', (version) => {
    expect(newerFormatError('It', { version, known: 2 })).toBeUndefined();
  });

  it.each([3, '3', 1.5, 0, null, 'x', {}])('%j is rejected with the advice to upgrade', (version) => {
    expect(newerFormatError('It', { version, known: 2 })).toMatchObject({
      ...NEWER,
      message: 'It was written by a newer zkd; upgrade zkd to use it',
    });
  });
});

describe('the state of a configuration', () => {
  const STATE = '/zkd/config/roots/config';

  it('keeps the fields of a newer zkd through changes of one transaction and of several', async () => {
    const { change, server } = await createConfigurationWorld();
    await change({ 'app/a': '1' });
    server.put(STATE, { data: JSON.stringify({ ...json(server.text(STATE)), lease: { by: 'newer' } }) });
    await change({ 'app/a': '2' });
    await change({ 'app/b': 'b'.repeat(600_000), 'app/c': 'c'.repeat(600_000) });
    expect(json(server.text(STATE))).toMatchObject({ version: 2, revision: 3, pending: null, lease: { by: 'newer' } });
  });

  it('is rejected in a later version by readers and writers, and nothing is changed', async () => {
    const { session, change, server } = await createConfigurationWorld();
    await change({ 'app/a': '1' });
    const newer = JSON.stringify({ ...json(server.text(STATE)), version: 3 });
    server.put(STATE, { data: newer });
    for (const work of [() => changeText(session, { 'app/a': '2' }), () => readText(session)]) {
      const failure = await failureOf(work);
      expect(failure).toMatchObject({
        ...NEWER,
        message: `Znode "${STATE}" was written by a newer zkd; upgrade zkd to use it`,
      });
    }
    expect([server.text(STATE), server.text('/config/app/a')]).toEqual([newer, '1']);
  });

  it.each(['', 'x', '[]', '{"revision":"1"}'])(
    'is never suggested for deletion, whatever it contains: %j',
    async (data) => {
      const { session, server } = await createConfigurationWorld();
      server.put(STATE, { data });
      const { code, suggestions } = await failureOf(readText(session));
      expect({ code, suggestions }).toEqual({ code: 'failure', suggestions: [`zkd znode get ${STATE}`] });
    },
  );

  it('keeps staged changes whose root cannot be parsed', async () => {
    const { change, server } = await createConfigurationWorld();
    server.put('/zkd/config/staged/abc', { data: '{"root":"/config"}' });
    server.put('/zkd/config/staged/def', { data: '/config' });
    await change({ 'app/a': '1' });
    expect(server.tree.paths.filter((path) => path.startsWith('/zkd/config/staged/'))).toEqual([
      '/zkd/config/staged/abc',
    ]);
  });
});

describe('on a container', () => {
  let engine: FakeEngine;
  let server: FakeZooKeeper;
  let id: string;
  beforeEach(async () => {
    engine = new FakeEngine();
    server = new FakeZooKeeper();
    engine.addImage('web:1', { exposes: [80] });
    await engine.createNetwork({ name: 'app' });
    id = await engine.createContainer({
      name: 'web-1',
      image: 'web:1',
      network: 'app',
      labels: { 'zkd.service': 'web' },
    });
    await engine.startContainer(id);
  });

  const RULES = { root: '/docker', advertise: 'network', isExplicit: false, tags: [], payload: 'none' } as const;
  const once = async () => (await planRegisterOnce(RULES, engine, await openFakeSession(server))).apply();
  const byHand = async () =>
    planRegistration(await openFakeSession(server), engine, 'web-1', {
      root: '/docker',
      service: 'web',
      port: 80,
      advertise: 'network',
      tags: ['x'],
      metadata: {},
      weight: 1,
      payload: 'none',
      isPersistent: true,
    }).then((plan) => plan.apply());
  const path = () => `/docker/web/${id.slice(0, 12)}-80`;
  const withOwn = (fields: object) => {
    const record = json(server.text(path()));
    server.put(path(), { data: JSON.stringify({ ...record, zkd: { ...(record['zkd'] as object), ...fields } }) });
  };

  it('a record keeps the fields of a newer zkd when it is recreated, by an agent and by hand', async () => {
    await once();
    withOwn({ zone: 'a', weight: 7 });
    expect((await once()).changes).toMatchObject([{ type: 'changed' }]);
    expect(json(server.text(path()))).toMatchObject({ zkd: { version: 1, zone: 'a', weight: 1, keeper: 'agent' } });
    await byHand();
    const { zkd } = json(server.text(path()));
    expect(zkd).toMatchObject({ zone: 'a', tags: ['x'] });
    expect(zkd).not.toHaveProperty('keeper');
  });

  it('a record without a version is left unchanged, byte for byte', async () => {
    await once();
    const first = (server.text(path()) ?? '').replace('"version":1,', '');
    expect(json(first)['zkd']).not.toHaveProperty('version');
    server.put(path(), { data: first });
    expect((await once()).changes).toEqual([]);
    expect(server.text(path())).toBe(first);
  });

  it('a record of a later version is neither changed nor deleted', async () => {
    await once();
    withOwn({ version: 3 });
    const newer = server.text(path());
    const message = `Field "zkd" of "${path()}" was written by a newer zkd; upgrade zkd to use it`;
    expect((await once()).problems).toEqual([{ container: 'web-1', problem: message }]);
    expect(await failureOf(byHand())).toMatchObject({ ...NEWER, message });
    expect(server.text(path())).toBe(newer);
    await engine.removeContainer(id, { force: true });
    expect((await once()).changes).toEqual([]);
    expect(server.text(path())).toBe(newer);
  });

  it('the backup of a delivered file keeps the fields of a newer zkd, and is rejected in a later version', async () => {
    const file = { path: '/app.env', mode: 0o644, uid: 0, gid: 0 };
    const backupPath = '/.app.env.zkd-before';
    await engine.writeFiles(id, [{ ...file, content: 'new' }]);
    const kept = { unproven: [versionOf(Buffer.from('new'))], file: null, reason: 'newer' };
    await engine.writeFiles(id, [{ ...file, path: backupPath, content: JSON.stringify(kept) }]);
    const again = createBackupEntry(await readWithBackup(engine, id, file.path), 'next');
    expect(json(again.content?.toString())).toEqual({ ...kept, version: 1, unproven: [...kept.unproven, 'next'] });
    await engine.writeFiles(id, [{ ...file, path: backupPath, content: JSON.stringify({ version: 2 }) }]);
    expect(await failureOf(readWithBackup(engine, id, file.path))).toMatchObject(NEWER);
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
    applied: null,
  };

  it('keeps the fields of a newer zkd when it is rewritten, and is rejected in a later version', async () => {
    const server = new FakeZooKeeper();
    const session = await openFakeSession(server);
    const path = recordPath(RECORD);
    server.put(path, { data: JSON.stringify({ ...RECORD, group: 'a' }) });
    const found = await readRecord(session, path);
    if (!found) throw new Error('no record');
    await writeRecord(session, { ...found, isSecret: false }, { isNew: false });
    expect(json(server.text(path))).toEqual({ ...RECORD, group: 'a', version: 3 });
    server.put(path, { data: JSON.stringify({ version: 4 }) });
    const message = 'The record of target "web-1:/app.env" was written by a newer zkd; upgrade zkd to use it';
    expect(await failureOf(readRecord(session, path))).toMatchObject({ ...NEWER, message });
  });
});

describe('an ensemble', () => {
  it('keeps settings and labels of a newer zkd when its members are replaced', async () => {
    const world = createWorld();
    await world.up();
    const labelsOf = (member: number) =>
      world.engine.container(`zkd-zk-${member}`).spec.labels as Record<string, string>;
    const settings = JSON.stringify({ ...json(labelsOf(1)['zkd.settings']), zones: ['a', 'b'] });
    for (const member of [1, 2, 3]) {
      Object.assign(labelsOf(member), {
        'zkd.settings': settings,
        'zkd.zone': `zone-${member}`,
        'zkd.build': 'of the old image',
      });
    }
    const { changed } = await world.up({ explicitSettings: { heapBytes: 512 * 1024 ** 2 } });
    expect(changed).toBe(true);
    for (const member of [1, 2, 3]) {
      expect(labelsOf(member)).toMatchObject({ 'zkd.revision': '2', 'zkd.zone': `zone-${member}` });
      expect(json(labelsOf(member)['zkd.settings'])).toMatchObject({ heapBytes: 512 * 1024 ** 2, zones: ['a', 'b'] });
      // These labels come from the image, so copies of them would describe the previous image.
      expect(labelsOf(member)).not.toHaveProperty(['zkd.zookeeper.version']);
      expect(labelsOf(member)).not.toHaveProperty(['zkd.build']);
    }
  });
});

describe('the settings in the configuration of HAProxy', () => {
  it('are written back with those of a newer zkd', () => {
    const newer = formatConfiguration({ ...DEFAULTS, colour: 'blue' } as typeof DEFAULTS, []);
    expect(formatConfiguration(readLiveSettings(newer), [])).toBe(newer);
    expect(BALANCER_SCHEMA).toBe('1');
  });
});

describe('a lock', () => {
  it('is not suggested for breaking if a newer zkd wrote its owner information', async () => {
    const holder = { node: '/lock/n', session: '0x1', data: '{"zkd":{"version":3}}' } as unknown as QueuedNode;
    const view = { connections: new Map(), isComplete: true } as unknown as SessionsView;
    const evidence = assessHolder(holder, null, view, undefined);
    expect(evidence).toMatchObject({
      isGone: false,
      why: 'The owner information in "/lock/n" was written by a newer zkd; upgrade zkd to use it',
    });
    const { suggestions } = await failureOf(() => checkHoldersGone('/lock', [{ holder, evidence }]));
    expect(suggestions).toEqual(['zkd lock inspect /lock']);
  });
});

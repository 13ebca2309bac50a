/** Plants a secret in every kind of place, and reads all feeds of the web UI. */
import { randomUUID } from 'node:crypto';
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { beforeAll, describe, expect, it } from 'vitest';
import { FEEDS, type DataOf, type Greeting, type Update } from '../../../src/ui/protocol.js';
import { createNode, removeTree } from '../../../src/znodes/index.js';
import { digestId, OPEN_ACL, parseAcl, type ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { itInSoak } from '../../support/run/long-forms.js';
import { useEnsembles, type Cluster } from '../../support/scenario.js';
import { startUi } from '../../support/web-ui.js';
import { connectTo } from '../../support/web-ui-ensemble.js';

const ensembles = useEnsembles();
const CREDENTIAL = 'ops:example';
const CLOSED = parseAcl('auth::cdrwa');
const LOCK = '/vault/lock/_c_5f1c3a52-8f0e-4b1a-9a57-0d2f6c1b7e90-lock-0000000000';
const DELIVERY = '/zkd/config/targets/web:%2Fapp.env@other';
/** The arguments of the feeds. Every other feed gets "/". */
const ARGUMENTS: Readonly<Record<string, readonly string[]>> = {
  node: ['/vault', '/vault/key', LOCK],
  history: ['/vault', '/vault/key', '/reopened', '/gone/key', '/public'],
  findData: ['SECRET'],
  instances: ['', 'web'],
};
let cluster: Cluster;
let session: ZooKeeperSession;

const put = (path: string, text: string, acl = OPEN_ACL) =>
  createNode(session, { path, data: Buffer.from(text), acl, parents: true });

beforeAll(async () => {
  ({ cluster } = await ensembles.share(3));
  session = await connectTo(cluster, CREDENTIAL);
  ensembles.defer(async () => {
    for (const path of ['/vault', DELIVERY]) await removeTree(session, path);
    await session.close();
  });
  await put('/vault', 'SECRET-own', CLOSED);
  await put('/vault/key', 'SECRET-old');
  await session.set('/vault/key', Buffer.from('SECRET-child'));
  await put('/vault/lock', '');
  await session.create(LOCK, Buffer.from('{"zkd":{"host":"SECRET-owner","pid":1}}'), { mode: 'ephemeral' });
  await put('/vault/election', '');
  const candidate = LOCK.replace('/lock/', '/election/').replace('-lock-', '-latch-');
  await session.create(candidate, Buffer.from('SECRET-leader'), { mode: 'ephemeral' });
  await put('/vault/registry/web/1', JSON.stringify({ host: 'SECRET-address', port: 80 }));
  const file = { engine: { id: 'other', name: 'other' }, container: 'web', path: '/app.env', service: null };
  const source = { kind: 'keys', prefix: '', format: 'dotenv' };
  const delivery = {
    ...file,
    source,
    root: '/vault',
    registry: '/docker',
    applied: { version: 'SECRET-hash' },
    version: 1,
  };
  await put(DELIVERY, JSON.stringify(delivery), CLOSED);
  await put('/public', 'written by a session that has declared its owner in a secret');
  await put('/reopened', 'SECRET-reopened', CLOSED);
  await session.set('/reopened', Buffer.from(''));
  await session.setAcl('/reopened', OPEN_ACL);
  await put('/gone', '', CLOSED);
  await put('/gone/key', 'SECRET-deleted');
  await removeTree(session, '/gone');
  await put('/gone', '');
});

const isInProgress = (data: unknown): boolean => /"nodesSoFar":\d|"state":"running","nodes"/.test(JSON.stringify(data));

async function serve(...flags: string[]) {
  const args = ['ui', '--cluster', cluster.name, '--registry', '/vault/registry', ...flags];
  const url = await startUi(args, { ZKD_AUTH: `digest:${CREDENTIAL}` });
  const headers = { authorization: url.hash.replace('#token=', 'Bearer ') };
  const post = (action: string, body: object) =>
    fetch(new URL(`/api/${action}`, url), { method: 'POST', headers, body: JSON.stringify(body) });
  /** Returns the first complete data of each feed. */
  const read = async (keys: readonly string[]): Promise<Map<string, Update>> => {
    const input = Readable.from((await post('tab', {})).body ?? []);
    const updates = new Map<string, Update>();
    for await (const line of createInterface({ input })) {
      const message = JSON.parse(line || '{}') as Partial<Greeting & Update>;
      if (message.tab !== undefined) await post('subscribe', { tab: message.tab, keys });
      if (message.key !== undefined && 'data' in message && !isInProgress(message.data))
        updates.set(message.key, message as Update);
      if (updates.size === keys.length) break;
    }
    input.destroy();
    return updates;
  };
  return { post, read };
}

async function readAllFeeds(...flags: string[]): Promise<{ text: string; found: unknown }> {
  const keys = Object.keys(FEEDS).flatMap((name) =>
    (ARGUMENTS[name] ?? ['/']).map((argument) => `${name} ${argument}`),
  );
  const updates = await (await serve(...flags)).read(keys);
  return { text: JSON.stringify([...updates.values()]), found: updates.get('findData SECRET')?.data };
}

describe('the feeds', () => {
  it('contain no secret and no password hash', async () => {
    const { text, found } = await readAllFeeds();
    expect(text).toContain(LOCK);
    expect(text).not.toMatch(/SECRET-\w+/);
    expect(text).not.toContain(digestId(CREDENTIAL));
    expect(JSON.stringify(found)).not.toContain('/vault');
  });

  itInSoak('contain each planted secret with --show-secrets, but no password hash', async () => {
    const { text } = await readAllFeeds('--show-secrets');
    for (const name of ['own', 'old', 'child', 'owner', 'leader', 'address', 'hash', 'reopened', 'deleted'])
      expect(text).toContain(`SECRET-${name}`);
    expect(text).not.toContain(digestId(CREDENTIAL));
  });
});

describe('an undo', () => {
  it('is refused if it would make a secret readable', async () => {
    const { post, read } = await serve('--write');
    await put('/closed', 'public at first');
    await session.setAcl('/closed', CLOSED);
    await put('/recreated/key', 'SECRET-below');
    await session.setAcl('/recreated', CLOSED);
    for (const path of ['/recreated/key', '/recreated']) await session.delete(path);
    await put('/recreated', 'open now');
    const cases = [
      { kind: 'revert', path: '/reopened', type: 'changed' },
      { kind: 'revert', path: '/closed', type: 'acl' },
      { kind: 'restore', path: '/recreated', type: 'deleted' },
      { kind: 'restore', path: '/gone/key', type: 'deleted' },
    ];
    const updates = await read(cases.map(({ path }) => `history ${path}`));
    const requests = cases.map(async ({ kind, path, type }) => {
      const history = updates.get(`history ${path}`)?.data as DataOf<'history'>;
      const change = history.changes.find((candidate) => candidate.type === type)?.id;
      return (await post('preview', { kind, path, change, id: randomUUID() })).text();
    });
    const responses = await Promise.all(requests);
    await session.delete('/closed');
    for (const response of responses) expect(response).toContain('readable by everyone');
    expect(responses[0]).toContain('as FILE');
    expect(responses.join()).not.toContain('SECRET-');
  });
});

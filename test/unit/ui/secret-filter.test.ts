/** The sessions of the web UI hide secrets. test/e2e/ui/secrets.test.ts checks all feeds on real servers. */
import { readdir, readFile } from 'node:fs/promises';
import { describe, expect, it } from 'vitest';
import type { UiContext } from '../../../src/ui/context.js';
import { isDataHidden, withSecretFilter } from '../../../src/ui/secret-filter.js';
import { digestId, parseAcl } from '../../../src/zookeeper/index.js';
import { createConfigurationWorld } from '../../support/worlds/configuration-world.js';

const CLOSED = parseAcl(`digest:${digestId('ops:password')}:cdrwa`);

async function connect(showsSecrets: boolean) {
  const world = await createConfigurationWorld({ auth: [{ scheme: 'digest', credential: 'ops:password' }] });
  world.server.put('/app/key', { data: 'value' });
  const context = { showsSecrets, connect: async () => ({ session: await world.open(), connection: {} }) };
  const { session } = await withSecretFilter(context as UiContext).connect();
  return { filtered: session, unfiltered: world.session };
}

describe('a session of the web UI', () => {
  it.each(['/', '/app', '/app/key'])('hides data as soon as %s is closed', async (path) => {
    const { filtered, unfiltered } = await connect(false);
    expect(String((await filtered.get('/app/key')).data)).toBe('value');
    await unfiltered.setAcl(path, CLOSED);
    const read = await filtered.get('/app/key');
    const watched = await filtered.watchNode('/app/key');
    expect([String(read.data), isDataHidden(read), String(watched.node?.data)]).toEqual(['', true, '']);
  });

  it('shows data with --show-secrets, but never a password hash', async () => {
    const { filtered, unfiltered } = await connect(true);
    await unfiltered.setAcl('/app/key', CLOSED);
    expect(String((await filtered.get('/app/key')).data)).toBe('value');
    expect((await filtered.getAcl('/app/key')).acl).toMatchObject([{ id: 'ops:…' }]);
  });
});

describe('the filter', () => {
  it('is bypassed only by files that check what they send', async () => {
    const folder = new URL('../../../src/ui/', import.meta.url);
    const bypassing: string[] = [];
    for (const name of await readdir(folder, { recursive: true })) {
      const source = name.endsWith('.ts') ? await readFile(new URL(name, folder), 'utf8') : '';
      if (/\b(withoutFilter|readAndRedact|withDataFiles|openData)\(/.test(source)) bypassing.push(name);
    }
    const reviewed = [
      'changes/pending-change.ts',
      'changes/plan-restore.ts',
      'changes/plan-revert.ts',
      'data-files.ts',
      'downloads/walk-filter.ts',
      'feeds/history.ts',
      'feeds/search.ts',
      'feeds/service-secrets.ts',
      'secret-filter.ts',
      'write.ts',
    ];
    expect(reviewed).toEqual(expect.arrayContaining(bypassing));
  });
});

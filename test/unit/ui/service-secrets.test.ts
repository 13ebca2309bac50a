/** The status of a delivered file that has secrets. */
import { describe, expect, it } from 'vitest';
import { writeRecord } from '../../../src/services/configuration/delivery/delivery-records.js';
import { readDeliveries } from '../../../src/ui/feeds/service-secrets.js';
import { parseAcl } from '../../../src/zookeeper/index.js';
import { createConfigurationWorld, ROOT } from '../../support/worlds/configuration-world.js';

describe('a delivered file with secrets', () => {
  it('has its true state, but no hashes', async () => {
    const { session, change } = await createConfigurationWorld({ auth: [{ scheme: 'digest', credential: 'ops:pw' }] });
    await change({ 'shop/token': 'secret' });
    await session.setAcl(ROOT, parseAcl('auth::cdrwa'));
    const read = async (showsSecrets: boolean) =>
      (await readDeliveries(session, undefined, { showsSecrets, signal: new AbortController().signal })).targets;
    const file = { engine: { id: 'other', name: 'other' }, container: 'web', path: '/app.env', service: null };
    const source = { kind: 'keys', prefix: 'shop', format: 'dotenv' } as const;
    const record = { ...file, source, root: ROOT, registry: '/docker', isSecret: true, applied: null };
    await writeRecord(session, record, { isNew: true });
    const version = (await read(true))[0]?.wanted ?? '';
    const applied = { version, at: new Date().toISOString(), containerId: 'id', told: null, by: null };
    await writeRecord(session, { ...record, applied }, { isNew: false });
    expect(await read(false)).toMatchObject([{ inStep: true, wanted: null, applied: null }]);
  });
});

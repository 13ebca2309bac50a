import { describe, expect, it } from 'vitest';
import { textOf, useConfigKeys, world } from '../../support/fixtures/config-keys.js';
import { CONNECT } from '../../support/worlds/znode-world.js';

useConfigKeys();

describe('config rm', () => {
  it('removes one key, which must exist', async () => {
    expect(await world.run('rm', ['shop/color'])).toMatchObject({
      exitCode: 0,
      stdout: `shop/color: deleted (on ${CONNECT})\n`,
    });
    expect(await world.json('rm', ['shop/color'])).toMatchObject({ exitCode: 3 });
    expect(await world.json('rm', ['shop/db.url', '--version', '7'])).toMatchObject({ exitCode: 4 });
    expect(textOf('/config/shop/db/url')).toBe('jdbc:shop');
  });

  it('removes all keys below a prefix after confirmation', async () => {
    expect(await world.json('rm', ['orders', '--recursive'])).toMatchObject({ exitCode: 2 });
    expect((await world.json('rm', ['orders', '--recursive', '--yes'])).document).toMatchObject({
      changed: [{ key: 'orders/color', action: 'deleted' }],
    });
    expect(await world.json('rm', ['orders', '--recursive', '--yes'])).toMatchObject({ exitCode: 3 });
    expect(await world.run('rm', ['shop', '--recursive', '--version', '1'])).toMatchObject({ exitCode: 2 });
  });
});

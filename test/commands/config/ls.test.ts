import { describe, expect, it } from 'vitest';
import { ALICE, containing, useConfigKeys, world } from '../../support/fixtures/config-keys.js';

useConfigKeys();

describe('config ls', () => {
  it('lists keys, not folders, below a prefix', async () => {
    expect(await world.run('ls', ['shop'], ALICE)).toMatchObject({
      exitCode: 0,
      stdout: containing('shop/secret.token'),
    });
    expect(await world.run('ls', ['orders', '--output', 'name'])).toMatchObject({
      exitCode: 0,
      stdout: 'orders/color\n',
    });
    expect((await world.json('ls', ['shop.db'])).document).toEqual({
      keys: [{ key: 'shop/db.url', version: 0, dataLength: 9 }],
    });
    expect((await world.json('ls', ['none'])).document).toEqual({ keys: [] });
  });

  it('reports unreadable keys', async () => {
    const { exitCode, stdout, stderr } = await world.run('ls', ['--output', 'name']);
    expect({ exitCode, stdout }).toEqual({ exitCode: 9, stdout: 'orders/color\nshop/color\nshop/db.url\n' });
    expect(stderr).toContain('"/config/shop/secret" cannot be read');
  });
});

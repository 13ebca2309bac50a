import { describe, expect, it } from 'vitest';
import { containing, textOf, useConfigKeys, world } from '../../support/fixtures/config-keys.js';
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

  it('takes the application and the key as two arguments, but not two keys', async () => {
    expect(await world.run('rm', ['shop/color', 'orders/color'])).toMatchObject({ exitCode: 2 });
    expect((await world.json('rm', ['shop', 'db.url'])).document).toMatchObject({ changed: [{ key: 'shop/db.url' }] });
    expect([textOf('/config/shop/db/url'), textOf('/config/shop/color')]).toEqual([undefined, 'blue']);
  });

  it('limits --recursive to the key after the application', async () => {
    expect(await world.run('rm', ['shop', 'db', '--recursive', '--yes'])).toMatchObject({ exitCode: 0 });
    expect([textOf('/config/shop/db/url'), textOf('/config/shop/color')]).toEqual([undefined, 'blue']);
  });

  it('does not read a key from stdin', async () => {
    expect(await world.run('rm', ['orders', '--recursive', '--yes'], { input: 'other\n' })).toMatchObject({
      exitCode: 0,
    });
    expect(textOf('/config/orders/color')).toBeUndefined();
  });

  it.each([
    [['orders', '']],
    [['orders', '', '--missing-ok']],
    [['orders', '', '--recursive', '--yes']],
    [['--recursive', '--yes', 'orders', '']],
    [['', 'orders', '--recursive', '--yes']],
  ])('removes nothing for an empty operand in %j', async (argv) => {
    await world.run('set', ['orders', 'own']);
    expect(await world.run('rm', argv)).toMatchObject({ exitCode: 2 });
    expect([textOf('/config/orders'), textOf('/config/orders/color')]).toEqual(['own', 'red']);
  });

  it.each([[['orders']], [['orders', '--missing-ok']], [['orders', '--dry-run']], [['shop']], [['shop', 'db']]])(
    'exits with 4 for %j, which has keys below it but no value',
    async (argv) => {
      expect(await world.run('rm', argv)).toMatchObject({ exitCode: 4, stderr: containing('--recursive') });
      expect([textOf('/config/shop/db/url'), textOf('/config/orders/color')]).toEqual(['jdbc:shop', 'red']);
    },
  );

  it('removes only the value of a name that also has keys below it', async () => {
    await world.run('set', ['orders', 'own']);
    expect(await world.run('rm', ['orders'])).toMatchObject({ exitCode: 0 });
    expect([textOf('/config/orders'), textOf('/config/orders/color')]).toEqual(['', 'red']);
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

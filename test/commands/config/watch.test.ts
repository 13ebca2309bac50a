import { beforeEach, describe, expect, it } from 'vitest';
import { stepByStep } from '../../support/run-command.js';
import { signalsFromNow } from '../../support/signals.js';
import { createZnodeWorld, type ZnodeWorld } from '../../support/worlds/znode-world.js';

let world: ZnodeWorld;
beforeEach(() => {
  world = createZnodeWorld('config');
  world.znodes.put('/config/shop/color', { data: 'blue' });
  world.znodes.put('/config/shop/size', { data: '3' });
  world.znodes.put('/config/orders/color', { data: 'red' });
});

describe('config watch', () => {
  it('reports changes of keys below the prefix, without their values, until it is interrupted', async () => {
    const send = signalsFromNow();
    const steps = stepByStep(
      () => {
        world.znodes.put('/config/orders/color', { data: 'green' });
        world.znodes.put('/config/shop/color', { data: 'green' });
        world.znodes.put('/config/shop/db/url', { data: 'jdbc:shop' });
        world.znodes.remove('/config/shop/size');
      },
      () => send('SIGINT'),
    );
    const { exitCode, stdout, stderr } = await world.run('watch', ['shop'], steps);
    expect(stdout.replaceAll(/^\S+ /gm, '')).toBe(
      'changed  shop/color  5 bytes, version 1\ncreated  shop/db.url  9 bytes, version 0\ndeleted  shop/size\n',
    );
    expect({ exitCode, stderr }).toEqual({ exitCode: 130, stderr: 'Watching 2 keys\n' });
  });

  it('writes one document per line with --json', async () => {
    const send = signalsFromNow();
    const steps = stepByStep(
      () => world.znodes.put('/config/shop/color', { data: 'green' }),
      () => send('SIGTERM'),
    );
    const { stdout, exitCode } = await world.run('watch', ['--json'], steps);
    expect(exitCode).toBe(143);
    expect(
      stdout
        .trimEnd()
        .split('\n')
        .map((line) => JSON.parse(line) as unknown),
    ).toEqual([
      {
        type: 'changed',
        key: 'shop/color',
        time: expect.stringMatching(/^\d{4}-.*Z$/) as string,
        version: 1,
        dataLength: 5,
      },
      { error: expect.objectContaining({ code: 'terminated' }) as object },
    ]);
  });

  it('exits when stdout is closed', async () => {
    const steps = stepByStep(() => world.znodes.put('/config/shop/color', { data: 'green' }));
    expect(await world.run('watch', [], { ...steps, readerLeavesAfter: 0 })).toMatchObject({ exitCode: 0, stdout: '' });
  });
});

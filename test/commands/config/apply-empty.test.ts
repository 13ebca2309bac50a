import { beforeEach, describe, expect, it } from 'vitest';
import { createTypedWorld } from '../../support/worlds/typed-world.js';

let world: ReturnType<typeof createTypedWorld>;
beforeEach(async () => {
  world = createTypedWorld();
  await world.apply({ size: 1 });
});

describe('config apply --prune', () => {
  it.each([
    ['{"shop": null}', []],
    ['other: {proxy: &none null}\nshop: *none', []],
    ['null', []],
    ['null', ['--app', 'shop']],
    ['null', ['--app', 'shop', '--format', 'plain-yaml']],
  ])('rejects %j with %j, where null stands for an application', async (input, flags) => {
    expect(await world.run('apply', ['-', '--prune', ...flags], { input })).toMatchObject({ exitCode: 2 });
    expect(await world.documentOf()).toEqual({ size: 1 });
  });

  it.each(['{"shop": {}}', '{"shop": []}'])('leaves nothing of the application for %s', async (input) => {
    expect(await world.run('apply', ['-', '--prune'], { input })).toMatchObject({ exitCode: 0 });
    expect((await world.json('export', [])).document).toMatchObject({ keys: [], collections: [] });
  });
});

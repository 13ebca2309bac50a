import { beforeEach, describe, expect, it } from 'vitest';
import { failureOf } from '../../../support/failure-of.js';
import { createTypedWorld } from '../../../support/worlds/typed-world.js';

const LAYERS = ['shop', 'shop,prod'];

let world: ReturnType<typeof createTypedWorld>;
beforeEach(() => {
  world = createTypedWorld();
});

describe('an application with only an empty list', () => {
  it('has no keys for variables or properties, but is a JSON or YAML file', async () => {
    await world.apply({ hosts: [] });
    for (const format of ['dotenv', 'properties'] as const)
      expect(await failureOf(world.fileOf(format))).toMatchObject({ code: 'not-found' });
    expect(await world.documentOf()).toEqual({ hosts: [] });
    expect(await world.fileOf('yaml')).toBe('hosts: []\n');
  });
});

describe('a profile', () => {
  it('may have only an empty list, which replaces the variables of that list', async () => {
    await world.apply('size: 1\nhosts: [a]\n---\nspring.profiles: prod\nhosts: []\n');
    expect(await world.fileOf('dotenv', LAYERS)).toBe('SIZE=1\n');
  });

  it('keeps a list that it overrides with config set', async () => {
    await world.apply({ hosts: ['a', 'b'], grid: [[1], [2]], none: [], plain: ['a'] });
    await world.run('set', ['shop,prod', 'hosts[0]=p', 'grid[0][0]=q', 'none[0]=r', 'plain=s']);
    expect(await world.documentOf(LAYERS)).toEqual({ hosts: ['p'], grid: [['q']], none: ['r'], plain: 's' });
  });
});

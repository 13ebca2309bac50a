import { describe, expect, it } from 'vitest';
import { explicitName, selectCluster, type Selection } from '../../../../src/cluster/observe/select.js';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { createWorld } from '../../../support/worlds/ensemble-world.js';
import { failureOf } from '../../../support/failure-of.js';

useFakeHostPorts();

/** Selects on an engine with these ensembles; answers the name, and whether the engine was asked. */
async function select(names: readonly string[], selection: Partial<Selection> = {}) {
  const world = createWorld();
  for (const name of names) await world.up({ name, explicitSettings: { size: 1 }, wait: false });
  let isAsked = false;
  const engine = async () => {
    isAsked = true;
    return world.engine;
  };
  const name = await selectCluster(engine, {
    argument: undefined,
    flag: undefined,
    isFlagExplicit: false,
    prompt: undefined,
    requiresExplicitName: false,
    ...selection,
  });
  return { name, isAsked };
}

describe('a name that was said', () => {
  it('counts without asking the engine', async () => {
    expect(await select(['zk'], { argument: 'dev' })).toEqual({ name: 'dev', isAsked: false });
    expect(await select(['zk'], { flag: 'dev', requiresExplicitName: true })).toEqual({ name: 'dev', isAsked: false });
  });

  it('as an argument beats a variable, but not a typed flag', async () => {
    expect(explicitName({ argument: 'a', flag: 'b', isFlagExplicit: false })).toBe('a');
    expect((await failureOf(() => explicitName({ argument: 'a', flag: 'b', isFlagExplicit: true }))).code).toBe(
      'usage',
    );
    expect(explicitName({ argument: 'a', flag: 'a', isFlagExplicit: true })).toBe('a');
  });

  it('must be a name', async () => {
    expect((await failureOf(() => explicitName({ argument: 'No', flag: undefined, isFlagExplicit: false }))).code).toBe(
      'usage',
    );
    expect((await failureOf(() => explicitName({ argument: undefined, flag: '', isFlagExplicit: true }))).code).toBe(
      'usage',
    );
  });
});

describe('no name', () => {
  it('means the one ensemble there is, even one whose volumes only are left', async () => {
    expect((await select(['dev'])).name).toBe('dev');
    const world = createWorld();
    await world.up({ name: 'dev', explicitSettings: { size: 1 } });
    await world.down({ name: 'dev' });
    const none = {
      argument: undefined,
      flag: undefined,
      isFlagExplicit: false,
      prompt: undefined,
      requiresExplicitName: false,
    };
    expect(await selectCluster(async () => world.engine, none)).toBe('dev');
  });

  it('is usage where there are none or several, listing them', async () => {
    expect(await failureOf(select([]))).toMatchObject({ code: 'usage', details: { clusters: [] } });
    const failure = await failureOf(select(['b', 'a', 'zk']));
    expect(failure).toMatchObject({ code: 'usage', details: { clusters: ['a', 'b', 'zk'] } });
    expect(failure.message).toContain('a, b, zk');
  });

  it('asks a person where there are several, and only then', async () => {
    const prompt = async (names: readonly string[]): Promise<string> => names[1] ?? '';
    expect((await select(['a', 'b'], { prompt })).name).toBe('b');
    expect((await select(['a'], { prompt: () => Promise.reject(new Error('asked')) })).name).toBe('a');
    expect((await failureOf(select([], { prompt }))).code).toBe('usage');
  });
});

describe('no name for a command that takes something away', () => {
  it('takes nothing but the default one by guessing, off a terminal', async () => {
    expect((await select(['zk', 'a'], { requiresExplicitName: true })).name).toBe('zk');
    expect(await failureOf(select(['dev'], { requiresExplicitName: true }))).toMatchObject({
      code: 'usage',
      details: { clusters: ['dev'] },
    });
    expect((await failureOf(select(['a', 'b'], { requiresExplicitName: true }))).code).toBe('usage');
  });

  it('takes the default one where there is none: that is nothing to do', async () => {
    expect((await select([], { requiresExplicitName: true })).name).toBe('zk');
  });
});

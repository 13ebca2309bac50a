import { describe, expect, it } from 'vitest';
import { explicitName, selectCluster, type Selection } from '../../../../src/cluster/observe/select.js';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { createWorld } from '../../../support/worlds/ensemble-world.js';
import { failureOf } from '../../../support/failure-of.js';

useFakeHostPorts();

/** Selects on an engine with these ensembles. Returns the name, and whether the engine was queried. */
async function select(names: readonly string[], selection: Partial<Selection> = {}) {
  const world = createWorld();
  for (const name of names) await world.up({ name, explicitSettings: { size: 1 }, wait: false });
  let wasQueried = false;
  const engine = async () => {
    wasQueried = true;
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
  return { name, wasQueried };
}

describe('an explicit name', () => {
  it('is used without querying the engine', async () => {
    expect(await select(['zk'], { argument: 'dev' })).toEqual({ name: 'dev', wasQueried: false });
    expect(await select(['zk'], { flag: 'dev', requiresExplicitName: true })).toEqual({
      name: 'dev',
      wasQueried: false,
    });
  });

  it('as an argument overrides the variable, but conflicts with the flag', async () => {
    expect(explicitName({ argument: 'a', flag: 'b', isFlagExplicit: false })).toBe('a');
    expect((await failureOf(() => explicitName({ argument: 'a', flag: 'b', isFlagExplicit: true }))).code).toBe(
      'usage',
    );
    expect(explicitName({ argument: 'a', flag: 'a', isFlagExplicit: true })).toBe('a');
  });

  it('must be valid', async () => {
    expect((await failureOf(() => explicitName({ argument: 'No', flag: undefined, isFlagExplicit: false }))).code).toBe(
      'usage',
    );
    expect((await failureOf(() => explicitName({ argument: undefined, flag: '', isFlagExplicit: true }))).code).toBe(
      'usage',
    );
  });
});

describe('selecting without a name', () => {
  it('returns the only ensemble, even if only its volumes are left', async () => {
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

  it('rejects and lists the ensembles if there are none or several', async () => {
    expect(await failureOf(select([]))).toMatchObject({ code: 'usage', details: { clusters: [] } });
    const failure = await failureOf(select(['b', 'a', 'zk']));
    expect(failure).toMatchObject({ code: 'usage', details: { clusters: ['a', 'b', 'zk'] } });
    expect(failure.message).toContain('a, b, zk');
  });

  it('prompts only if there are several', async () => {
    const prompt = async (names: readonly string[]): Promise<string> => names[1] ?? '';
    expect((await select(['a', 'b'], { prompt })).name).toBe('b');
    expect((await select(['a'], { prompt: () => Promise.reject(new Error('asked')) })).name).toBe('a');
    expect((await failureOf(select([], { prompt }))).code).toBe('usage');
  });
});

describe('selecting without a name for a destructive command', () => {
  it('selects only the default ensemble if there is no terminal', async () => {
    expect((await select(['zk', 'a'], { requiresExplicitName: true })).name).toBe('zk');
    expect(await failureOf(select(['dev'], { requiresExplicitName: true }))).toMatchObject({
      code: 'usage',
      details: { clusters: ['dev'] },
    });
    expect((await failureOf(select(['a', 'b'], { requiresExplicitName: true }))).code).toBe('usage');
  });

  it('selects the default name if there are no ensembles', async () => {
    expect((await select([], { requiresExplicitName: true })).name).toBe('zk');
  });
});

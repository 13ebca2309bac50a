import { describe, expect, it } from 'vitest';
import { NO_CONTAINERS } from '../../../support/worlds/observed-ensemble.js';
import { failureOf } from '../../../support/failure-of.js';
import { assertValidOrder, linesFor, orderOf, planFor } from '../../../support/plan-text.js';
import { sampleRecord } from '../../../support/worlds/sample-ensemble.js';

const record = sampleRecord();

describe('changes to immutable settings', () => {
  it('are rejected, each with its name, current value and requested value', async () => {
    const failure = await failureOf(() =>
      planFor(
        { explicitSettings: { growable: true, ephemeral: true, tickTimeMs: 500, bind: '127.0.0.1' } },
        { record },
      ),
    );
    expect(failure.code).toBe('refused');
    expect(failure.message).toContain('growable is false, not true; ephemeral is false, not true');
    expect(failure.message).not.toMatch(/bind|tick/);
    expect(failure.details).toMatchObject({
      cluster: 'zk',
      differences: [
        { setting: 'growable', is: 'false', wanted: 'true' },
        { setting: 'ephemeral', is: 'false', wanted: 'true' },
      ],
    });
  });

  it('are also rejected if only volumes are left', async () => {
    expect(
      (await failureOf(() => planFor({ explicitSettings: { growable: true } }, { record, members: NO_CONTAINERS })))
        .code,
    ).toBe('refused');
  });
});

describe('run', () => {
  it.each([
    [{ record }, 'already exists'],
    [{ record, members: NO_CONTAINERS }, 'its data volumes were kept'],
    [{ record, members: { 1: { state: 'exited' } } }, 'already exists'],
  ] as const)('conflicts with an ensemble of the same name: %#', async (observation, fragment) => {
    const failure = await failureOf(() => planFor({ mode: 'run' }, observation));
    expect(failure.code).toBe('conflict');
    expect(failure.message).toContain(fragment);
    expect(failure.suggestions).toContain('zkd cluster up zk');
  });

  it('has the same plan as up if the ensemble does not exist', () =>
    expect(linesFor({ mode: 'run' })).toEqual(linesFor()));
});

describe('name conflicts', () => {
  it('rejects a volume of another ensemble, at creation and later', async () => {
    const conflicts = { volumes: ['zkd-zk-2-data', 'zkd-zk-9-data'] };
    for (const observation of [{ conflicts }, { record, conflicts, lostVolumes: ['2/data'] }]) {
      const failure = await failureOf(() => planFor({}, observation));
      expect(failure).toMatchObject({ code: 'conflict', details: { volumes: ['zkd-zk-2-data'] } });
      expect(failure.message).toContain('"zkd-zk-2-data"');
    }
  });

  it('ignores volumes that it would not use', () => {
    expect(linesFor({}, { conflicts: { volumes: ['zkd-zk-4-data'] } })).toHaveLength(10);
    expect(
      linesFor({ explicitSettings: { ephemeral: true } }, { conflicts: { volumes: ['zkd-zk-1-data'] } }),
    ).toHaveLength(10);
  });

  it('rejects an external network that has the default name', async () => {
    const failure = await failureOf(() => planFor({}, { conflicts: { networks: ['abc'] } }));
    expect(failure).toMatchObject({ code: 'conflict', details: { networks: ['abc'] } });
    expect(failure.message).toContain('"zkd-zk"');
  });

  it('joins that network if it is specified', () => {
    const lines = linesFor(
      { explicitSettings: { size: 1, network: 'zkd-zk' } },
      { conflicts: { networks: ['abc'] }, externalNetwork: 'zkd-zk' },
    );
    expect(lines[0]).toMatch(/^create member 1/);
  });

  it('fails if the specified network does not exist, at creation and later', async () => {
    expect((await failureOf(() => planFor({ explicitSettings: { network: 'shared' } }))).code).toBe('not-found');
    const failure = await failureOf(() => planFor({}, { record: sampleRecord({ network: 'shared' }) }));
    expect(failure).toMatchObject({ code: 'not-found', message: 'Network "shared" does not exist' });
  });

  it('checks settings against one another at creation', async () => {
    expect((await failureOf(() => planFor({ explicitSettings: { memoryBytes: 64 * 1024 ** 2 } }))).code).toBe('usage');
  });
});

describe('a voter whose data is missing', () => {
  it.each([
    [
      'data',
      'its data is gone; log volume zkd-zk-2-datalog is also recreated, because its logs are useless without the old snapshots',
    ],
    ['datalog', 'its data is gone'],
  ])('without its %s waits until the others are in sync, before it votes', (kind, cause) => {
    const observation = { record, members: { 2: null }, lostVolumes: [`2/${kind}`] };
    expect(linesFor({}, observation)).toEqual([
      'wait until members 1, 3 are in sync, before member 2 is recreated without data',
      `create member 2 (participant, zkd-zk-2, 127.0.0.1:2182): ${cause}`,
      'configure member 2',
      'start member 2: new container',
    ]);
    expect(orderOf(planFor({}, observation))).toEqual([
      'await-quorum <-',
      'create-2 <- await-quorum',
      'configure-2 <- create-2',
      'start-2 <- configure-2',
    ]);
  });

  it('waits for others that must be started first, and not for observers', () => {
    const observed = sampleRecord({ size: 3, observers: 1 });
    const plan = planFor(
      {},
      { record: observed, members: { 1: { state: 'exited' }, 2: null, 4: null }, lostVolumes: ['2/data'] },
    );
    assertValidOrder(plan);
    expect(orderOf(plan)).toEqual([
      'create-4 <-',
      'configure-4 <- create-4',
      'start-1 <- create-4 configure-4',
      'start-4 <- create-4 configure-4',
      'await-quorum <- start-1 start-4',
      'create-2 <- await-quorum',
      'configure-2 <- create-2 configure-4',
      'start-2 <- configure-2',
    ]);
    const awaited = plan.operations.find(({ kind }) => kind === 'await-quorum');
    expect(awaited).toMatchObject({ members: [{ id: 1 }, { id: 3 }], before: [{ id: 2 }] });
  });

  it('after down: the claim is a member that has data', () => {
    const plan = planFor({}, { record, members: NO_CONTAINERS, networks: [], lostVolumes: ['1/data'] });
    assertValidOrder(plan);
    expect(orderOf(plan).slice(0, 3)).toEqual(['create-2 <-', 'network <- create-2', 'configure-2 <- create-2']);
    expect(plan.operations.at(-1)).toMatchObject({ key: 'start-1', kind: 'start-member' });
  });

  it.each([
    [sampleRecord({ size: 3 }), [1, 2]],
    [sampleRecord({ size: 1 }), [1]],
    [sampleRecord({ size: 2 }), [2]],
    [sampleRecord({ size: 4 }), [3, 4]],
    [sampleRecord({ size: 5 }), [1, 2, 5]],
  ])('is rejected if the others cannot form a quorum: %#', async (ensemble, lost) => {
    const observation = {
      record: ensemble,
      members: NO_CONTAINERS,
      networks: [],
      lostVolumes: lost.map((id) => `${id}/data`),
    };
    const failure = await failureOf(() => planFor({}, observation));
    expect(failure).toMatchObject({
      code: 'refused',
      details: { membersWithoutData: lost, override: '--accept-data-loss' },
    });
    expect(failure.suggestions.join()).toContain('--accept-data-loss');
    const plan = planFor({ acceptDataLoss: true }, observation);
    assertValidOrder(plan);
    expect(
      linesFor({ acceptDataLoss: true }, observation).filter((line) => line.includes(': its data is gone')),
    ).toHaveLength(lost.length);
  });

  it('starts before the quorum after an accepted data loss only if the quorum needs it', () => {
    const observation = { record, members: NO_CONTAINERS, networks: [], lostVolumes: ['1/data', '3/data'] };
    const { operations } = planFor({ acceptDataLoss: true }, observation);
    const awaited = operations.find(({ kind }) => kind === 'await-quorum');
    expect(awaited).toMatchObject({ members: [{ id: 1 }, { id: 2 }], before: [{ id: 3 }] });
    expect(operations.find(({ key }) => key === 'create-3')?.after).toContain('await-quorum');
  });

  it('is not treated as lost while its container exists', () => {
    expect(
      linesFor({}, { record, lostVolumes: ['1/data', '2/data', '3/data'], members: { 1: { state: 'exited' } } }),
    ).toHaveLength(1);
  });
});

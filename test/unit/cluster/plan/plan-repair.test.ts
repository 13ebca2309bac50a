import { describe, expect, it } from 'vitest';
import { CREATED_AT, NO_CONTAINERS, observedMember } from '../../../support/worlds/observed-ensemble.js';
import { assertValidOrder, linesFor, orderOf, planFor } from '../../../support/plan-text.js';
import { sampleRecord } from '../../../support/worlds/sample-ensemble.js';

const record = sampleRecord();
const CUT_OFF = { networks: [] };

describe('an ensemble in its desired state', () => {
  it('needs nothing', () => expect(linesFor({}, { record })).toEqual([]));

  it('needs nothing if its current settings are specified again', () => {
    expect(linesFor({ explicitSettings: { size: 3, clientPort: 'auto', image: 'zookeeper:3.9' } }, { record })).toEqual(
      [],
    );
  });

  it('is not warned about its even size again', () => {
    expect(planFor({}, { record: sampleRecord({ size: 2 }) }).warnings).toEqual([]);
  });

  it('is warned about a change that makes ACL entries useless, and only then', () => {
    const key = 'DigestAuthenticationProvider.digestAlg';
    const warningsOf = (set: Record<string, string>) => planFor({ explicitSettings: { set } }, { record }).warnings;
    expect(warningsOf({ [key]: 'SHA-256' })).toEqual([expect.stringContaining('no longer match any password')]);
    expect(warningsOf({ [key]: 'SHA1' })).toEqual([]);
    expect(warningsOf({ snapCount: '5000' })).toEqual([]);
  });

  it('is left alone while the engine restarts or removes a member', () => {
    expect(linesFor({}, { record, members: { 2: { state: 'restarting' }, 3: { state: 'removing' } } })).toEqual([]);
  });
});

describe('a member that is not running', () => {
  it.each([
    [{ state: 'exited', exitCode: 137 }, 'exited with code 137'],
    [{ state: 'exited', exitCode: 0 }, 'exited with code 0'],
    [{ state: 'exited', exitCode: 137, outOfMemory: true }, 'ran out of memory'],
  ] as const)('is started: %j', (state, cause) => {
    expect(linesFor({}, { record, members: { 2: state } })).toEqual([`start member 2: ${cause}`]);
  });

  it('is started in parallel with the others', () => {
    const plan = planFor(
      {},
      { record, members: { 1: { state: 'exited' }, 2: { state: 'exited' }, 3: { state: 'exited' } } },
    );
    expect(orderOf(plan)).toEqual(['start-1 <-', 'start-2 <-', 'start-3 <-']);
  });

  it('is replaced if it was never started, because its creator may still be working', () => {
    const observation = { record, members: { 2: { state: 'created', exitCode: null, startedAt: null } } } as const;
    expect(linesFor({}, observation)).toEqual([
      'replace member 2 (participant, zkd-zk-2, 127.0.0.1:2182): never started',
      'configure member 2',
      'start member 2: new container',
    ]);
    assertValidOrder(planFor({}, observation));
  });

  it('is unpaused if it is paused', () => {
    expect(linesFor({}, { record, members: { 3: { state: 'paused' } } })).toEqual(['unpause member 3']);
  });
});

describe('a member whose container is missing', () => {
  it('is recreated with its data, and started when it is configured', () => {
    const observation = { record, members: { 2: null } };
    expect(linesFor({}, observation)).toEqual([
      'create member 2 (participant, zkd-zk-2, 127.0.0.1:2182): container is gone',
      'configure member 2',
      'start member 2: new container',
    ]);
    expect(orderOf(planFor({}, observation))).toEqual([
      'create-2 <-',
      'configure-2 <- create-2',
      'start-2 <- create-2 configure-2',
    ]);
  });

  it('is recreated without its configuration volume, which zkd can write again', () => {
    expect(linesFor({}, { record, members: { 2: null }, lostVolumes: ['2/conf'] })[0]).toContain('container is gone');
  });

  it('is recreated without data if it is an observer', () => {
    const observed = sampleRecord({ observers: 1 });
    const lines = linesFor({}, { record: observed, members: { 4: null }, lostVolumes: ['4/data', '4/datalog'] });
    expect(lines[0]).toBe('create member 4 (observer, zkd-zk-4, 127.0.0.1:2184): container is gone');
    expect(lines).toHaveLength(3);
  });

  it('is recreated without a transaction log whose snapshots are missing, in either role', () => {
    const observed = sampleRecord({ observers: 1 });
    expect(linesFor({}, { record: observed, members: { 4: null }, lostVolumes: ['4/data'] })[0]).toMatch(
      /^create member 4 .*: its data is gone; log volume zkd-zk-4-datalog is also recreated/,
    );
  });
});

describe('the repair of the network', () => {
  it('reconnects a disconnected member', () => {
    expect(linesFor({}, { record, members: { 2: CUT_OFF } })).toEqual(['reconnect member 2 to network zkd-zk']);
  });

  it('unpauses and then reconnects a member that is paused and disconnected', () => {
    const plan = planFor({}, { record, members: { 2: { ...CUT_OFF, state: 'paused' } } });
    expect(linesFor({}, { record, members: { 2: { ...CUT_OFF, state: 'paused' } } })).toEqual([
      'unpause member 2',
      'reconnect member 2 to network zkd-zk',
    ]);
    assertValidOrder(plan);
    expect(plan.operations[1]?.after).toContain(plan.operations[0]?.key);
  });

  it('creates a missing network before any member is attached to it', () => {
    const plan = planFor({}, { record, networks: [], members: { 1: CUT_OFF, 2: CUT_OFF, 3: CUT_OFF } });
    expect(orderOf(plan)).toEqual(['network <-', 'start-1 <- network', 'start-2 <- network', 'start-3 <- network']);
  });

  it('removes the later of two networks with the same name before any member starts', () => {
    const observation = {
      record,
      networks: ['a'.repeat(64), 'b'.repeat(64)],
      members: { 2: { state: 'exited' } },
    } as const;
    expect(linesFor({}, observation)).toEqual([
      `remove network zkd-zk (a duplicate, ${'b'.repeat(12)})`,
      'start member 2: exited with code 143',
    ]);
    expect(orderOf(planFor({}, observation))[1]).toBe(`start-2 <- network-${'b'.repeat(64)}`);
  });

  it('does not change an external network', () => {
    const joined = sampleRecord({ network: 'shared' });
    expect(linesFor({}, { record: joined, externalNetwork: 'shared' })).toEqual([]);
    expect(linesFor({}, { record: joined, externalNetwork: 'shared', members: { 1: CUT_OFF } })).toEqual([
      'reconnect member 1 to network shared',
    ]);
  });
});

describe('an interrupted creation', () => {
  const neverStarted = { state: 'created', startedAt: null, exitCode: null } as const;

  it('resumes where it stopped, because there is no data to lose yet', () => {
    const observation = {
      record,
      members: { 1: neverStarted, 2: null, 3: null },
      lostVolumes: ['2/data', '2/datalog', '3/data'],
      networks: [],
    };
    expect(linesFor({}, observation)).toEqual([
      'replace member 1 (participant, zkd-zk-1, 127.0.0.1:2181): never started',
      'create network zkd-zk',
      'create member 2 (participant, zkd-zk-2, 127.0.0.1:2182): not created yet',
      'create member 3 (participant, zkd-zk-3, 127.0.0.1:2183): not created yet',
      'configure member 1',
      'configure member 2',
      'configure member 3',
      'start member 1: new container',
      'start member 2: new container',
      'start member 3: new container',
    ]);
    assertValidOrder(planFor({}, observation));
  });

  it('resumes member by member: the first is the claim, and nothing is configured before the old containers are removed', () => {
    const plan = planFor({}, { record, members: { 1: neverStarted, 2: neverStarted, 3: null } });
    expect(orderOf(plan).slice(0, 6)).toEqual([
      'create-1 <-',
      'create-2 <- create-1',
      'create-3 <- create-1',
      'configure-1 <- create-1 create-2',
      'configure-2 <- create-2 create-1 configure-1',
      'configure-3 <- create-3 create-1 create-2 configure-1',
    ]);
    assertValidOrder(plan);
  });

  it('is dated by the containers that were replaced', () => {
    const { labels } = observedMember(record, 1).container;
    const late = { ...neverStarted, createdAt: '2026-01-01T10:30:00.000Z' };
    const observationOf = (first: typeof late) => ({
      record,
      members: { 1: first, 2: null, 3: null },
      lostVolumes: ['2/data', '3/data'],
    });
    const replaced = { ...late, labels: { ...labels, 'zkd.since': CREATED_AT } };
    expect(linesFor({}, observationOf(replaced))).toContain(
      'create member 2 (participant, zkd-zk-2, 127.0.0.1:2182): not created yet',
    );
    expect(() => linesFor({}, observationOf(late))).toThrow('is missing');
  });

  it('removes a leftover replacement container', () => {
    const { container } = observedMember(record, 2, neverStarted);
    const spare = {
      id: 2,
      role: 'participant',
      container: { ...container, id: 'spare', name: 'zkd-zk-2-new-0a1b2c3d' },
    } as const;
    expect(linesFor({}, { record, orphans: [spare] })).toEqual(['remove leftover container zkd-zk-2-new-0a1b2c3d']);
  });

  it('is not assumed if a member has run, or if the volumes are older than the containers', () => {
    const lost = { record, lostVolumes: ['2/data', '3/data'] };
    expect(() => linesFor({}, { ...lost, members: { 1: neverStarted, 2: null, 3: null }, oldVolumes: true })).toThrow(
      'is missing',
    );
    expect(() => linesFor({}, { ...lost, members: { 1: { state: 'exited' }, 2: null, 3: null } })).toThrow(
      'is missing',
    );
  });
});

describe('after down, with the volumes kept', () => {
  it('all members are recreated; member 1 is the claim and provides the credential', () => {
    const observation = { record, members: NO_CONTAINERS, networks: [] };
    const cause = 'container is gone';
    expect(linesFor({}, observation).slice(0, 5)).toEqual([
      `create member 1 (participant, zkd-zk-1, 127.0.0.1:2181): ${cause}`,
      'create network zkd-zk',
      'configure member 1',
      `create member 2 (participant, zkd-zk-2, 127.0.0.1:2182): ${cause}`,
      'configure member 2',
    ]);
    const order = orderOf(planFor({}, observation));
    expect(order.slice(0, 5)).toEqual([
      'create-1 <-',
      'network <- create-1',
      'configure-1 <- create-1',
      'create-2 <- create-1',
      'configure-2 <- create-2 configure-1',
    ]);
    assertValidOrder(planFor({}, observation));
  });

  it('the settings are those of the volumes, not of the creation', () => {
    const kept = sampleRecord({ size: 1, heapBytes: 1024 ** 3 }, 20_001);
    expect(planFor({}, { record: kept, members: NO_CONTAINERS, networks: [] }).record).toEqual(kept);
  });
});

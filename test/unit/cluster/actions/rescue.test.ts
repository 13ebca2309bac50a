/**
 * An ensemble of which most voting members have lost their data. On real servers: test/soak/lost-majority.test.ts.
 */
import { describe, expect, it } from 'vitest';
import { LogReader } from '../../../../src/zookeeper/files/transaction-log.js';
import { rescue } from '../../../../src/backup/index.js';
import { readStatus, type RescueRequest, type RescueResult } from '../../../../src/cluster/index.js';
import { OP } from '../../../../src/zookeeper/jute/index.js';
import { OPEN_SESSION_ID } from '../../../fakes/fake-epoch.js';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { interceptEngine, isReadOnlyCall, type Interceptor } from '../../../fakes/intercepted-engine.js';
import { createWorld, type World } from '../../../support/worlds/ensemble-world.js';
import { failureOf } from '../../../support/failure-of.js';
import {
  electionLine,
  setLastZxid,
  loseData,
  makeUnloadable,
  writeAtStart,
} from '../../../support/scenarios/lost-members.js';
import { sampleSteps } from '../../../support/run/long-forms.js';
import { useQuickTime } from '../../../support/run/quick-time.js';

useFakeHostPorts();
useQuickTime();

const TIMEOUT = { timeoutMs: 20_000 };

/** Creates five members, of which only these still have data, each with its last zxid. */
async function createLossy(last: Readonly<Record<number, string>>): Promise<World> {
  const world = createWorld();
  await world.up({ ...TIMEOUT, explicitSettings: { size: 5 } });
  await loseData(
    world,
    [1, 2, 3, 4, 5].filter((id) => last[id] === undefined),
  );
  for (const [id, zxid] of Object.entries(last)) setLastZxid(world, Number(id), zxid);
  return world;
}

const rescueIn = (
  world: World,
  request: Partial<RescueRequest> = {},
  interceptor: Interceptor = () => undefined,
  confirm?: (question: string) => Promise<boolean>,
): Promise<RescueResult> =>
  rescue(
    { name: 'zk', yes: true, dryRun: false, ...TIMEOUT, ...request },
    {
      engine: interceptEngine(world.engine, interceptor),
      probe: world.zooKeeper.probe,
      observer: world.observer,
      signal: new AbortController().signal,
      confirm,
    },
  );

const idsOf = ({ cluster }: Pick<RescueResult, 'cluster'>): number[] => cluster?.members.map(({ id }) => id) ?? [];

const suggestionsOf = async ({ engine, zooKeeper }: World): Promise<string[]> =>
  (await readStatus(engine, 'zk', zooKeeper.probe)).suggestions.map(String);

/** Three voters and an observer that has loaded this zxid. */
async function createObserved(zxid: string): Promise<World> {
  const world = createWorld();
  await world.up({ ...TIMEOUT, explicitSettings: { size: 3, observers: 1 } });
  writeAtStart(world, 4, [`Snapshot loaded in 5 ms, highest zxid is ${zxid}, digest is 1`]);
  setLastZxid(world, 4, '0x8000000000000000');
  return world;
}

describe('a rescue with an observer', () => {
  it('continues with its data if that is the most recent, and keeps the numbers of both roles', async () => {
    const world = await createObserved('0x10000000a');
    await loseData(world, [1, 3]);
    setLastZxid(world, 2, '0x100000009');
    const { from, cluster } = await rescueIn(world);
    expect(from).toBe(4);
    const roles = cluster?.members.map(({ id, role }) => `${id} ${role}`);
    expect(roles?.sort()).toEqual(['4 participant', '5 participant', '6 participant', '7 observer']);
    expect(world.engine.container('zkd-zk-4').spec.labels).toMatchObject({ 'zkd.role': 'participant' });
  });

  it('is what status suggests if only the observer has data', async () => {
    const world = await createObserved('0x10000000a');
    await loseData(world, [1, 2, 3]);
    expect(await suggestionsOf(world)).toEqual(['zkd cluster rescue zk']);
    expect(await rescueIn(world)).toMatchObject({ from: 4, lost: [1, 2, 3] });
  });

  it.each(['0x0', '0xffffffffffffffff'])('does not continue with one that has loaded %s', async (zxid) => {
    const world = await createObserved(zxid);
    await loseData(world, [1, 2, 3]);
    expect((await failureOf(rescueIn(world))).suggestions.join()).toContain('zkd cluster restore FILE zk');
  });
});

describe('members whose servers crash while they load their data', () => {
  it('count as lost', async () => {
    const world = await createLossy({ 1: '0x1', 2: '0x1', 3: '0x1', 4: '0x100000009', 5: '0x100000008' });
    await makeUnloadable(world, [1, 2, 3]);
    expect(await suggestionsOf(world)).toEqual(['zkd cluster rescue zk']);
    expect(await rescueIn(world)).toMatchObject({ from: 4, lost: [1, 2, 3] });
    expect(await world.inventory()).not.toContainEqual(expect.stringContaining('container zkd-zk-1'));
  });

  it('leave only a restore if all members are affected, and every command suggests it', async () => {
    const world = createWorld();
    await world.up({ ...TIMEOUT, explicitSettings: { size: 1 } });
    await makeUnloadable(world, [1]);
    const suggestions = await suggestionsOf(world);
    expect(suggestions).toEqual([
      'zkd cluster restore FILE zk --replace --accept-data-loss',
      expect.stringContaining('zkd cluster restore zk-copy --from-container zkd-zk-1:/data'),
      expect.stringContaining('zkd cluster restore zk --from-cluster zk-copy --replace'),
    ]);
    expect((await failureOf(rescueIn(world))).suggestions).toEqual(suggestions);
    expect((await failureOf(world.up({ ...TIMEOUT, rebuild: [1] }))).suggestions).toEqual(suggestions);
  });
});

describe('a rescue', () => {
  it('starts a much higher epoch, in which all sessions end', async () => {
    const world = await createLossy({ 2: '0x100000009' });
    await rescueIn(world);
    const { files } = world.engine.container('zkd-zk-2');
    const epoch = BigInt(String(files.get('/data/version-2/currentEpoch')?.content));
    expect(epoch).toBeGreaterThan(1000n);
    const first = (epoch << 32n) + 1n;
    const log = files.get(`/datalog/version-2/log.${first.toString(16)}`)?.content ?? Buffer.alloc(0);
    expect(new LogReader('log').push(log)).toMatchObject([
      { zxid: first, session: 0n, type: OP.set },
      { zxid: first + 1n, session: OPEN_SESSION_ID, type: OP.close },
    ]);
  });

  it('prefers the member that is not known to be damaged if two have the same zxid', async () => {
    const world = await createLossy({ 2: '0x100000009', 4: '0x100000009' });
    writeAtStart(world, 2, ['ERROR - First digest mismatch on txn: 1']);
    expect(await rescueIn(world)).toMatchObject({ from: 4, survivors: [{ damaged: true }, { damaged: false }] });
  });

  it('does not treat a server without data as the most recent one', async () => {
    const world = await createLossy({ 2: '0xffffffffffffffff', 4: '0x100000009' });
    expect(await rescueIn(world)).toMatchObject({ from: 4 });
  });

  it('continues with the most recent data, and with new members at the ports of the others', async () => {
    const world = await createLossy({ 2: '0x100000009', 4: '0x10000000a' });
    const result = await rescueIn(world);
    expect(result).toMatchObject({
      lost: [1, 3, 5],
      survivors: [
        { member: 2, zxid: '0x100000009' },
        { member: 4, zxid: '0x10000000a' },
      ],
      from: 4,
    });
    expect(idsOf(result)).toEqual([4, 6, 7, 8, 9]);
    expect(result.cluster?.connect.split(',').sort()).toEqual(
      [2181, 2182, 2183, 2184, 2185].map((p) => `127.0.0.1:${p}`),
    );
    expect(await world.inventory()).toContain('volume zkd-zk-2-data');
    expect(await world.up(TIMEOUT)).toMatchObject({ changed: false });
  });

  it('ignores what a server logged in an earlier run', async () => {
    const world = await createLossy({ 2: '0x100000009', 4: '0x10000000a' });
    world.engine.log('zkd-zk-4', electionLine(4, '0x100000001'));
    await world.engine.stopContainer('zkd-zk-2', { timeoutMs: 1 });
    expect(await rescueIn(world)).toMatchObject({ from: 4, survivors: [{ member: 2 }, { zxid: '0x10000000a' }] });
  });

  it('continues with another member if a server cannot run with its data', async () => {
    const world = await createLossy({ 2: '0x100000009', 4: '0x10000000a' });
    const { onStart } = world.engine;
    world.engine.onStart = async (container) => {
      await onStart?.(container);
      if (container.name === 'zkd-zk-4') setTimeout(() => world.engine.exit('zkd-zk-4', 1), 10);
    };
    const rescueConfirmed = () => rescueIn(world, { yes: false }, undefined, async () => true);
    expect(await failureOf(rescueConfirmed())).toMatchObject({ code: 'partial', details: { confirmed: 4, from: 2 } });
    expect(await rescueConfirmed()).toMatchObject({ from: 2, survivors: [{ member: 2 }, { member: 4, zxid: null }] });
  });

  it('starts and restarts no member before the consent', async () => {
    const world = await createLossy({ 2: '0x100000009', 4: '0x10000000a' });
    await world.engine.stopContainer('zkd-zk-4', { timeoutMs: 1 });
    const calls: string[] = [];
    const record: Interceptor = ({ method }) => void calls.push(method);
    const failure = await failureOf(rescueIn(world, { yes: false }, record));
    expect(failure.message).toContain('starts members 2, 4, and continues with the most recent data');
    expect(await rescueIn(world, { dryRun: true }, record)).toMatchObject({ from: null, dryRun: true });
    expect(calls.filter((method) => /^(re)?startContainer$/.test(method))).toEqual([]);
  });

  it('changes nothing if the chosen member has lost its data during the prompt', async () => {
    const world = await createLossy({ 2: '0x100000009', 4: '0x10000000a' });
    let before: string[] = [];
    const confirm = async (): Promise<boolean> => {
      await loseData(world, [4]);
      before = await world.inventory();
      return true;
    };
    expect(await failureOf(rescueIn(world, { yes: false }, undefined, confirm))).toMatchObject({ code: 'conflict' });
    expect(await world.inventory()).toEqual(before);
  });

  it('changes nothing without consent, or in a dry run', async () => {
    const world = await createLossy({ 2: '0x100000009' });
    const before = await world.inventory();
    const failure = await failureOf(rescueIn(world, { yes: false }));
    expect(failure).toMatchObject({ code: 'usage' });
    expect(failure.message).toContain('continues with the data of member 2, whose last change is 0x100000009');
    expect(await rescueIn(world, { dryRun: true })).toMatchObject({ cluster: null, from: 2, lost: [1, 3, 4, 5] });
    expect(await world.inventory()).toEqual(before);
  });

  it('is rejected while a quorum can return, and if no data is left', async () => {
    const intact = await createLossy({ 1: '0x1', 2: '0x1', 3: '0x1' });
    expect(await failureOf(rescueIn(intact))).toMatchObject({
      code: 'refused',
      suggestions: ['zkd cluster up zk', 'zkd cluster status zk'],
    });
    const world = await createLossy({ 1: '0x1' });
    await world.down({ volumes: false });
    for (const kind of ['conf', 'data', 'datalog']) await world.engine.removeVolume(`zkd-zk-1-${kind}`);
    expect(await failureOf(rescueIn(world))).toMatchObject({
      code: expect.stringMatching(/refused|not-found/) as string,
    });
    expect(await failureOf(rescueIn(createWorld()))).toMatchObject({ code: 'not-found' });
  });

  it('is finished by the same command, wherever it was killed', { timeout: 120_000 }, async () => {
    const createDamaged = async (): Promise<World> => {
      const world = await createLossy({ 1: '0x1', 2: '0x100000009', 4: '0x10000000a' });
      await makeUnloadable(world, [1]);
      return world;
    };
    let changes = 0;
    let saved = 0;
    await rescueIn(await createDamaged(), {}, (call) => {
      if (isReadOnlyCall(call.method)) return;
      changes += 1;
      if (call.method === 'createVolume') saved = changes;
    });
    expect(saved).toBeGreaterThan(10);
    // Once the last record is saved, the ensemble no longer needs a rescue.
    for (const point of sampleSteps(1, saved)) {
      const world = await createDamaged();
      let seen = 0;
      let die = (): void => undefined;
      const dead = new Promise<void>((resolve) => (die = resolve));
      const killed = rescueIn(world, {}, ({ method }) => {
        if (!isReadOnlyCall(method)) seen += 1;
        if (seen < point) return undefined;
        die();
        return new Promise<void>(() => undefined);
      });
      await Promise.race([dead, killed.catch(() => undefined)]);
      const label = `killed before change ${point}\n${world.progressLines.join('\n')}`;
      expect(idsOf(await rescueIn(world)), label).toEqual([4, 6, 7, 8, 9]);
      expect(await world.up(TIMEOUT), label).toMatchObject({ changed: false });
    }
  });
});

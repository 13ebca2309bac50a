/**
 * A living ensemble is changed, and changed again: members are replaced one at a time, and a program that writes loses
 * nothing. Killed at other points, and over a digest of an older zkd: test/soak/roll.test.ts; killed at all points on a
 * fake engine: test/unit/cluster/actions/roll.test.ts.
 */
// @module-tag curator
import { createHash } from 'node:crypto';
import { expect, it } from 'vitest';
import { IMAGE_3_8 } from '../../support/images.js';
import { itInSoak } from '../../support/run/long-forms.js';
import { killUp, nth } from '../../support/stories/killed-up.js';
import { until, useWriters } from '../../support/clients/curator-writer.js';
import {
  belongingsOf,
  docker,
  expectFailure,
  expectHumanFailure,
  expectJsonFailure,
  IMAGE,
  run,
  look,
  succeed,
  up,
  useEnsembles,
  wholeEnsemble,
  type Cluster,
  type UpDocument,
} from '../../support/story.js';
import { zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
const writers = useWriters(ensembles);
const name = ensembles.name();
const containers = [1, 2, 3].map((id) => `zkd-${name}-${id}`);
let cluster: Cluster;

interface RollDocument extends UpDocument {
  readonly outages: readonly { readonly member: number; readonly ms: number }[];
}

const roll = (...args: string[]): Promise<RollDocument> =>
  succeed<RollDocument>(['cluster', 'up', name, '--pull', 'never', '--timeout', '120s', ...args]);
/** In this order members are replaced. */
const leaderLast = (): number[] => [...[1, 2, 3].filter((id) => id !== cluster.leader), cluster.leader ?? 0];
const identities = (): Promise<string[]> =>
  Promise.all(
    containers.map((container) =>
      docker('exec', container, 'sh', '-c', 'cat /data/myid /conf/zkd-super /conf/zoo.cfg.dynamic.*'),
    ),
  );

/** What the servers let zkd change their configuration by, as `zoo.cfg` has it. */
async function digestIn(container: string): Promise<string | undefined> {
  const zooCfg = await docker('exec', container, 'cat', '/conf/zoo.cfg');
  return /superDigest=super:(.*)$/m.exec(zooCfg.replaceAll('\\', ''))?.[1];
}

/** Everything it is to have, and the settings of this revision. */
async function expectWhole(revision: number): Promise<void> {
  const whole = wholeEnsemble(name, 3);
  expect(await belongingsOf(name)).toEqual({
    ...whole,
    volumes: [...whole.volumes, `zkd-${name}-settings-${revision}`].sort(),
  });
  const facts = '{{.State.Status}} {{.HostConfig.RestartPolicy.Name}} {{.HostConfig.Memory}}';
  const seen = (await docker('inspect', '--format', facts, ...containers)).split('\n');
  expect(seen).toEqual(Array(3).fill(`running unless-stopped ${(80 + 256) * 1024 ** 2}`));
}

it('goes from 3.8 to 3.9 with another heap and setting, zkd being killed in the middle, and loses no acknowledged write', async () => {
  const digest = ['--set', 'DigestAuthenticationProvider.digestAlg=SHA-256'];
  const small = ['--heap', '64m', '--tick-time', '500ms', ...digest];
  ({ cluster } = await up(name, '--client-port', 'auto', '--image', IMAGE_3_8, ...small));
  const writer = writers.start({ connect: cluster.connect, tracker: 'no-tracker', root: '/roll' });
  await until('it writes', () => writer.acknowledged() >= 20);
  const before = await identities();

  const wanted = ['--image', IMAGE, '--heap', '80m', '--set', 'snapCount=5000'];
  const refused = await expectFailure(['cluster', 'up', name, ...wanted], {
    exitCode: 2,
    code: 'usage',
    says: [/an upgrade from ZooKeeper 3\.8\.\d+ to 3\.9\.\d+/, '--yes'],
  });
  expect(refused.suggestions).toEqual(['The same command with --yes']);

  const [first = 0, ...others] = leaderLast();
  const oldContainerIsRemoved = nth(1, /^DELETE \/containers\/\w+$/);
  expect(await killUp(name, oldContainerIsRemoved, [...wanted, '--yes', '--timeout', '120s'])).toBeDefined();
  expect((await look(name)).causes.map(({ member }) => member)).toEqual([first]);
  const finished = await roll(...wanted, '--yes');
  expect(finished.outages.map(({ member }) => member)).toEqual(others);
  const acknowledged = writer.acknowledged();
  await until('it writes on', () => writer.acknowledged() >= acknowledged + 20);
  await writer.end();

  expect(finished.cluster?.connect).toBe(cluster.connect);
  expect(finished.cluster?.members.map(({ version }) => version?.slice(0, 3))).toEqual(['3.9', '3.9', '3.9']);
  expect(await identities()).toEqual(before);
  expect(await docker('exec', containers[1] ?? '', 'cat', '/conf/zoo.cfg')).toContain('snapCount=5000');
  const credential = await docker('exec', containers[1] ?? '', 'cat', '/conf/zkd-super');
  expect(await digestIn(containers[1] ?? '')).toBe(createHash('sha256').update(credential).digest('base64'));
  await expectWhole(2);
  expect((await roll()).changed).toBe(false);
  const back = ['cluster', 'up', name, '--image', IMAGE_3_8, '--yes'];
  await expectFailure(back, { exitCode: 12, code: 'refused', says: ['older'] });
  expect((await look(name)).healthy).toBe(true);
});

itInSoak(
  'stops with the quorum whole where a new setting is not valid; goes back, and moves to other ports, which the members agree on',
  async () => {
    ({ cluster } = await look(name));
    const [first = 0, second = 0] = leaderLast();
    const asked = ['cluster', 'up', name, '--set', 'initLimit=abc', '--timeout', '30s'];
    const failure = expectJsonFailure(await run(asked), {
      exitCode: 7,
      code: 'timeout',
      says: [`Member ${first} is not in sync after it was replaced: the command stopped there`, 'abc'],
    });
    expect(failure.details).toMatchObject({ replaced: [], failed: first, remaining: [second, cluster.leader] });
    expect(failure.suggestions).toContain(`zkd cluster up ${name} --set initLimit=`);
    // Going on without having mended it touches no other member.
    expectHumanFailure(await zkd(asked), {
      exitCode: 7,
      says: [`Member ${second} was not replaced: the command stopped there`, 'abc'],
    });
    const seen = await look(name);
    expect(seen.causes.map(({ member }) => member)).toEqual([first]);
    expect(seen.cluster.leader).toBe(cluster.leader);

    const back = await roll('--set', 'initLimit=');
    expect(back.plan).toEqual([
      'save the new settings (revision 4)',
      `replace member ${first} (unhealthy): initLimit abc -> none`,
    ]);

    const port = Number(cluster.members[0]?.address.split(':')[1]) + 10;
    const moved = await roll('--client-port', String(port));
    expect(moved.cluster?.connect).toBe([0, 1, 2].map((index) => `127.0.0.1:${port + index}`).join(','));
    expect(moved.outages.map(({ member }) => member)).toEqual(leaderLast());
    for (const { ms } of moved.outages) expect(ms).toBeGreaterThan(100);
    expect(await docker('exec', containers[2] ?? '', 'sh', '-c', 'cat /conf/zoo.cfg.dynamic.*')).toContain(
      `server.1=zkd-${name}-1:2888:3888:participant;zkd-${name}-1:${port}`,
    );
    expect(await look(name)).toMatchObject({ healthy: true });
    await expectWhole(5);
  },
);

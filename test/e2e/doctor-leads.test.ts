/** The doctor checks old volumes and the lines of clients against the live tree. Scripts stand in for the brokers. */
// @module-tag compose
// @module-tag root
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import type { Report } from '../../src/operations/doctor/index.js';
import { officialService, type Service } from '../support/machines/compose-project.js';
import { usePrivateEngine } from '../support/machines/private-engine.js';
import { docker, IMAGE, useEnsembles } from '../support/scenario.js';
import { MIN_VOLUME_AGE_MS } from '../support/scenarios/advice/incidents.js';
import { ComposeUser } from '../support/scenarios/compose-user.js';

// The doctor cannot tell the logs that other test files leave at the same time from those of these tests.
usePrivateEngine();
const ensembles = useEnsembles();

const broker = (line: string, end: string): Service => ({
  image: IMAGE,
  init: true,
  environment: { KAFKA_ZOOKEEPER_CONNECT: 'zk:2181' },
  entrypoint: ['sh', '-c', `echo '${line}'; ${end}`],
});

const withNamedSnapshots = () => ({
  services: { zk: { ...officialService(), volumes: ['data:/data'] } },
  volumes: { data: {} },
});

async function recreate(...users: ComposeUser[]): Promise<void> {
  for (const user of users) await user.compose('down --timeout 0');
  await sleep(MIN_VOLUME_AGE_MS);
  for (const user of users) await user.up();
}

async function startThirdMemberLate(user: ComposeUser): Promise<void> {
  await user.compose('up --detach zk1 zk2');
  for (const member of ['zk1', 'zk2']) {
    const readLog = () => docker('logs', `${user.name}-${member}-1`);
    await expect.poll(readLog, { timeout: 120_000, interval: 300 }).toContain('- broadcast');
  }
  // A container that is created this long after the first start could also be part of a rolling recreation.
  await sleep(4000);
  await user.up();
}

/** Returns the restores of a report in their printed order. Each must be a preview. */
function listPreviews({ conclusion, checks, notes }: Report<string>): string[] {
  const steps = new Set([...checks.flatMap(({ cures }) => cures), ...conclusion.nextSteps, ...notes]);
  const previews = [...steps].filter((step) => step.includes('zkd znode restore'));
  for (const step of previews) expect(step).toMatch(/candidate.* --lost-writes --dry-run/);
  return previews;
}

const confirm = (preview = ''): string => `${preview.replace('--lost-writes --dry-run', '--lost-writes')} --yes`;

it('two projects with the same paths follow every step, and no value changes', { timeout: 900_000 }, async () => {
  const users = [
    await ComposeUser.start(ensembles.name(), withNamedSnapshots()),
    await ComposeUser.start(ensembles.name(), withNamedSnapshots()),
  ];
  /** The last value of each path, which each project writes with its own name. */
  const ledger = new Map<string, string>();
  const write = async (verb: string, path: string, value: string): Promise<void> => {
    for (const user of users) await user.zkd(`znode ${verb} ${path} ${user.name}-${value}`);
    ledger.set(path, value);
  };
  for (const path of ['/untouched', '/lost-once', '/lost-twice', '/rewritten']) await write('create', path, 'snapshot');
  for (const user of users) {
    // A server writes a snapshot at its start.
    await user.compose('restart --timeout 0');
    await user.up();
  }
  for (const path of ['/lost-once', '/lost-twice', '/rewritten']) await write('set', path, 'first');
  await write('create', '/created-again', 'first');
  await recreate(...users);
  await write('set', '/lost-twice', 'second');
  await recreate(...users);
  await write('set', '/rewritten', 'live');
  await write('create', '/created-again', 'live');

  for (const user of users) {
    const report = await user.askDoctor([10]);
    const previews = listPreviews(report);
    const outputs: string[] = [];
    for (const step of previews.flatMap((preview) => [preview, confirm(preview)]))
      outputs.push(await user.follow(step).catch(String));
    expect(outputs.join(), "the other project's logs").toContain('do not continue this snapshot');
    await user.follow(report.checks.find(({ id }) => id === 'persistence')?.cures.at(-1));
    await user.up();
    expect((await user.askDoctor()).checks.find(({ id }) => id === 'persistence')?.status).toBe('pass');
    for (const [path, value] of ledger) expect(await user.zkd(`znode get ${path}`), path).toBe(`${user.name}-${value}`);
  }
});

it('members that have started one after another get a warning with previews', { timeout: 600_000 }, async () => {
  const ids = [1, 2, 3];
  const ZOO_SERVERS = ids.map((id) => `server.${id}=zk${id}:2888:3888;2181`).join(' ');
  const members = ids.map(
    (id) =>
      [
        `zk${id}`,
        { ...officialService({ ZOO_MY_ID: String(id), ZOO_SERVERS }), volumes: [`data${id}:/data`] },
      ] as const,
  );
  const volumes = { data1: {}, data2: {}, data3: {} };
  const user = await ComposeUser.create(ensembles.name(), { services: Object.fromEntries(members), volumes });
  // A member that joins late gets a snapshot each time, so the advice has to copy the older of its snapshots.
  await startThirdMemberLate(user);
  await user.zkd('znode create /lost');
  await user.compose('down --timeout 0');
  await sleep(MIN_VOLUME_AGE_MS);
  await startThirdMemberLate(user);

  const report = await user.askDoctor();
  expect(report.conclusion.causes[0]).toContain('Writes may be missing');
  const [preview] = listPreviews(report);
  expect(preview).toContain('--from-dir');
  await user.follow(confirm(preview));
  await user.zkd('znode get /lost');
});

it('a lost ACL is restored, and a lost delete is only listed', { timeout: 600_000 }, async () => {
  const user = await ComposeUser.start(ensembles.name(), withNamedSnapshots());
  await user.zkd('znode create /app/deleted --parents');
  await user.compose('restart --timeout 0');
  await user.up();
  await user.zkd('znode rm /app/deleted');
  await user.zkd('znode acl set /app world:anyone:cdra --yes');
  await recreate(user);

  const [preview] = listPreviews(await user.askDoctor([10]));
  expect(await user.follow(confirm(preview))).toMatch(/deletes nothing:\s+\/app\/deleted/);
  expect(await user.zkd('znode acl get /app')).not.toContain('cdrwa');
  await user.zkd('znode stat /app/deleted');
});

it('replaced logs with the cluster id that a broker needs are found by that id', { timeout: 600_000 }, async () => {
  const name = ensembles.name();
  const user = await ComposeUser.start(name, withNamedSnapshots());
  // The times of files have whole seconds, and the logs must be later than the first start.
  await sleep(2000);
  await user.zkd(`znode create /cluster/id '{"id":"${name}"}' --parents`);
  await recreate(user);
  await user.zkd(`znode create /cluster/id '{"id":"new"}' --parents`);
  const error = `java.lang.RuntimeException: Invalid cluster.id in: meta.properties. Expected new, but read ${name}`;
  user.file.services['kafka'] = broker(error, 'exit 1');
  await user.up();

  const { checks } = await user.askDoctor([10]);
  const steps = checks.find(({ id }) => id === 'earlier-data')?.cures ?? [];
  await user.follow(`${steps.find((step) => step.includes('zkd znode restore'))} --yes`);
  expect(await user.zkd('znode get /cluster/id')).toContain(name);
  const after = (await user.askDoctor([10])).checks;
  expect(after.find(({ id }) => id === 'applications')?.message).toContain('has the right one now');
  expect(after.map(({ id }) => id)).not.toContain('earlier-data');
});

it('the znodes that brokers have failed to create are looked up', { timeout: 600_000 }, async () => {
  const failure = 'ERROR Error while creating ephemeral at';
  const create = 'create -e /taken';
  const services = {
    zk: officialService({ ZOO_4LW_COMMANDS_WHITELIST: '*' }),
    orphan: broker(`${failure} /brokers/ids/1 with return code: NONODE`, 'sleep 600'),
    second: broker(`${failure} /taken, node already exists and owner 1`, 'exit 1'),
    first: {
      image: IMAGE,
      environment: { CLIENT_JVMFLAGS: '-Xmx32m -XX:TieredStopAtLevel=1' },
      entrypoint: ['sh', '-c', `{ echo ${create}; sleep 600; } | zkCli.sh -waitforconnection -server zk >/dev/null`],
    },
  };
  const user = await ComposeUser.start(ensembles.name(), { services });
  await user.zkd('znode wait /taken');
  const { message = '', cures = [] } = (await user.askDoctor()).checks.find(({ id }) => id === 'applications') ?? {};
  expect(message).toContain('orphan is not registered: it cannot create /brokers/ids/1, because /brokers/ids does not');
  expect(message).toContain(`/taken belongs to ${user.name}-first-1, which is connected`);
  expect(cures.join()).not.toContain('znode wait');
});

/** The doctor checks old volumes and the lines of clients against the live tree. Scripts stand in for the brokers. */
// @module-tag compose
// @module-tag root
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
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

it('a restore of replaced logs is advised only while their znodes are missing', { timeout: 600_000 }, async () => {
  const name = ensembles.name();
  const zk = { ...officialService(), volumes: ['data:/data'] };
  const user = await ComposeUser.start(name, { services: { zk }, volumes: { data: {} } });
  await user.zkd(`znode create /cluster/id '{"id":"${name}"}' --parents`);
  await user.zkd(`znode create /${name}`);
  const volumes = await user.listVolumes();
  const isOwnRestore = (step: string): boolean => volumes.some((volume) => step.includes(`--from-volume ${volume}`));
  await user.compose('down --timeout 0');
  await sleep(MIN_VOLUME_AGE_MS);
  await user.up();
  await user.zkd(`znode create /cluster/id '{"id":"new"}' --parents`);
  const [cause] = (await user.askDoctor([10])).conclusion.causes;
  expect(cause).toContain(` /${name}`);
  expect(cause).not.toContain(' /cluster/id');

  const error = `java.lang.RuntimeException: Invalid cluster.id in: meta.properties. Expected new, but read ${name}`;
  user.file.services['kafka'] = broker(error, 'exit 1');
  await user.up();
  const { conclusion, checks } = await user.askDoctor([10]);
  expect(conclusion.causes[0]).toContain(' /cluster/id');
  expect(conclusion.nextSteps[0]).toMatch(/stop/i);
  await user.follow(`${checks.flatMap(({ cures }) => cures).find(isOwnRestore)} --yes`);
  expect(await user.zkd('znode get /cluster/id')).toContain(name);

  await user.zkd(`znode rm /${name}`);
  await user.zkd('znode set /cluster later');
  const after = (await user.askDoctor()).checks;
  expect(after.find(({ id }) => id === 'applications')?.message).toContain('has the right one now');
  expect(after.flatMap(({ cures }) => cures).filter(isOwnRestore)).toEqual([]);
});

it('replaced logs are reported although another ensemble has left later ones', { timeout: 600_000 }, async () => {
  const zk = { ...officialService(), volumes: ['data:/data'] };
  const user = await ComposeUser.start(ensembles.name(), { services: { zk }, volumes: { data: {} } });
  await user.zkd('znode create /lost');
  await sleep(MIN_VOLUME_AGE_MS);
  // Unlike a standalone server, a member writes transactions with an epoch. The doctor does not read its snapshots,
  // because their volume has an unrelated name.
  const member = { ...officialService({ ZOO_STANDALONE_ENABLED: 'false' }), volumes: ['other:/data'] };
  const other = await ComposeUser.start(ensembles.name(), { services: { member }, volumes: { other: {} } });
  await other.zkd('znode create /foreign');
  await other.compose('down --timeout 0');
  await user.compose('down --timeout 0');
  await user.up();
  await user.zkd('znode create /new');

  expect((await user.askDoctor([10])).conclusion.causes[0]).toContain(' /lost');
});

it('replaced logs are reported although the members have started one after another', { timeout: 600_000 }, async () => {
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
  const user = await ComposeUser.start(ensembles.name(), { services: Object.fromEntries(members), volumes });
  await user.zkd('znode create /lost');
  await user.compose('down --timeout 0');
  await sleep(MIN_VOLUME_AGE_MS);
  await user.compose('up --detach zk1 zk2');
  const findLogFolder = () => docker('exec', `${user.name}-zk1-1`, 'ls', '/datalog');
  await expect.poll(findLogFolder, { timeout: 120_000, interval: 300 }).toContain('version-2');
  // A container that is created this long after the first start could also be part of a rolling recreation.
  await sleep(4000);
  await user.up();

  const { conclusion } = await user.askDoctor([10]);
  expect(conclusion.causes[0]).toContain(' /lost');
  await user.follow(`${conclusion.nextSteps.find((step) => step.includes('znode restore'))} --yes`);
  await user.zkd('znode get /lost');
  expect((await user.askDoctor()).conclusion.causes).toEqual([]);
});

it('replaced logs are reported although damage hides their znodes', { timeout: 600_000 }, async () => {
  const zk = { ...officialService(), volumes: ['data:/data'] };
  const user = await ComposeUser.start(ensembles.name(), { services: { zk }, volumes: { data: {} } });
  await user.zkd('znode create /damaged');
  await user.zkd('znode create /behind');
  const volumes = await user.listVolumes();
  const damage = `at=$(grep -abo /damaged "$0" | cut -d: -f1); printf X | dd of="$0" bs=1 seek="$at" conv=notrunc`;
  await docker('exec', `${user.name}-zk-1`, 'sh', '-ec', damage, '/datalog/version-2/log.1');
  await user.compose('down --timeout 0');
  await sleep(MIN_VOLUME_AGE_MS);
  await user.up();

  const { checks } = await user.askDoctor([10]);
  const steps = checks.flatMap(({ cures }) => cures);
  const restore = steps.find((step) => volumes.some((volume) => step.includes(`--from-volume ${volume}`)));
  await expect(user.follow(restore)).rejects.toThrow('log.1 is damaged');
});

it('a lost delete and a lost ACL are reported until they are repeated', { timeout: 600_000 }, async () => {
  const name = ensembles.name();
  const zk = { ...officialService(), volumes: ['data:/data'] };
  const user = await ComposeUser.start(name, { services: { zk }, volumes: { data: {} } });
  await user.zkd(`znode create /${name}/deleted --parents`);
  // A server writes a snapshot at its start.
  await user.compose('restart --timeout 0');
  await user.up();
  const repeatChanges = async (): Promise<void> => {
    await user.zkd(`znode rm /${name}/deleted`);
    await user.zkd(`znode acl set /${name} world:anyone:cdra --yes`);
  };
  await repeatChanges();
  const volumes = await user.listVolumes();
  await user.compose('down --timeout 0');
  await sleep(MIN_VOLUME_AGE_MS);
  await user.up();

  const { conclusion, checks } = await user.askDoctor();
  expect(conclusion.state).toBe('degraded');
  expect(conclusion.causes[0]).toContain(`deleted znodes exist again: /${name}/deleted`);
  expect(conclusion.causes[0]).toContain(`outdated ACL: /${name}`);
  const restores = checks.flatMap(({ cures }) => cures).filter((step) => step.includes('znode restore'));
  expect(restores.filter((step) => volumes.some((volume) => step.includes(volume)))).toEqual([]);

  await repeatChanges();
  expect((await user.askDoctor()).conclusion.causes).toEqual([]);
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

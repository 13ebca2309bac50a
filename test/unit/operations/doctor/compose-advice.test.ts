import { describe, expect, it } from 'vitest';
import { COMPOSE_LABEL, composeServiceOf } from '../../../../src/engine/index.js';
import { createReport, type ServerFacts } from '../../../../src/operations/doctor/index.js';
import type { ContainerRun } from '../../../../src/servers/access/index.js';
import { analyzeLog, CONFIG_FILE, withSettings } from '../../../../src/servers/server-log/index.js';
import { clients, DISK, DOWN, factsWith, HEALTHY, inside, RUNTIME, settings } from '../../../support/doctor-facts.js';
import { suggestStartUnlessRecreated } from '../../../../src/operations/doctor/causes/container.js';
import { nameVariables } from '../../../../src/operations/doctor/definition/config-source.js';
import { effectOf } from '../../../../src/runtime/text/suggestion.js';

const OFFICIAL = { ZOO_CONF_DIR: '/conf' };
const CONFLUENT = { COMPONENT: 'zookeeper' };
const BITNAMI = { BITNAMI_APP_NAME: 'zookeeper' };
const UP = 'docker compose -p shop -f /srv/compose.yaml up -d --no-deps --force-recreate';
const APPLY = `Make the change for the service zk1 of /srv/compose.yaml. Then run: ${UP} zk1`;

/** Returns a server that never purges. */
function service(env: object, facts: Partial<ServerFacts> = {}, run: Partial<ContainerRun> = {}, id = 1): ServerFacts {
  const compose = {
    project: 'shop',
    service: `zk${id}`,
    files: ['/srv/compose.yaml'],
    workingFolder: '/srv',
    envFiles: [],
  };
  const state = { startedAtMs: 0, finishedAtMs: undefined, isRestarting: false, healthCheckOutput: '' };
  const container = { ...state, image: 'zk', compose, volumes: { '/data': 'a1' }, ...run };
  const runtime = { ...RUNTIME, name: `shop-zk${id}-1`, env: { ...env }, anonymousVolumes: ['/data'], container };
  return { ...HEALTHY, ...settings({ 'autopurge.purgeInterval': 0 }), ...facts, name: `zk${id}:2181`, runtime };
}

const report = (servers: ServerFacts[]) => createReport(factsWith({}, { servers, voters: servers.length }));
const stepsOf = (...servers: ServerFacts[]) => report(servers).conclusion.nextSteps.map(String);
const fixOf = (check: string, ...servers: ServerFacts[]) =>
  report(servers)
    .checks.find(({ id }) => id === check)
    ?.cures.join('\n');

describe('a fix for a compose service', () => {
  it.each([
    ['ZOO_AUTOPURGE_PURGEINTERVAL', OFFICIAL],
    ['ZOOKEEPER_AUTOPURGE_PURGE_INTERVAL', CONFLUENT],
    ['ZOO_AUTOPURGE_INTERVAL', BITNAMI],
  ])('names %s, the file and the command', (variable, env) => {
    expect(fixOf('disk', service(env))).toBe(`Under "environment", set ${variable}: "1". ${APPLY}`);
  });

  it.each([
    ['set ZK_SERVER_HEAP: "', OFFICIAL],
    ['set KAFKA_HEAP_OPTS: "-Xmx', CONFLUENT],
    ['set ZOO_HEAP_SIZE: "', { ...BITNAMI, JVMFLAGS: '-Xmx8m' }],
    ['m in JVMFLAGS', { ...BITNAMI, JVMFLAGS: '-Xms8m -Xmx8m' }],
  ])('raises the heap with %s', (expected, env) => {
    const log = analyzeLog([{ line: 'Exception in thread "main" java.lang.OutOfMemoryError: Java heap space' }], {
      state: 'not-serving',
    });
    expect(stepsOf(service(env, { ...DOWN, log })).at(-1)).toContain(expected);
  });

  it('is followed by a start only if it keeps the container', () => {
    const server = service(OFFICIAL, DOWN);
    const stopped = { ...server, runtime: { ...server.runtime, state: 'stopped' } } as ServerFacts;
    expect(suggestStartUnlessRecreated([withSettings('syncLimit')`Raise syncLimit`], stopped)).toEqual([]);
    expect(suggestStartUnlessRecreated(['Free some space'], stopped).join()).toContain('docker start shop-zk1-1');
  });

  it('names a mounted configuration, and that of an unknown image', () => {
    expect(fixOf('disk', service(OFFICIAL, {}, { bindMounts: ['/conf'] }))).toBe(
      `In the file that is mounted at /conf/zoo.cfg, set autopurge.purgeInterval=1. ${APPLY}`,
    );
    const processFacts = { ...inside({}).processFacts, configFile: '/opt/zk.conf' };
    for (const env of [{}, CONFLUENT])
      expect(fixOf('disk', service(env, { processFacts }))).toMatch(/^In the container's \/opt\/zk.conf, set /);
  });

  describe('whose configuration is on an anonymous volume', () => {
    const anonymous = (folder: string): Partial<ContainerRun> => ({ volumes: { [folder]: 'a'.repeat(64) } });
    const editIn = (file: string): string =>
      `In the container's ${file}, set autopurge.purgeInterval=1, and restart the container. That file is on an anonymous volume, so mount a copy of it to make the change last`;

    it('names no mounted file', () => {
      const facts = inside({ config: '/zookeeper/conf/zoo.cfg' });
      expect(fixOf('disk', service({}, facts, anonymous('/zookeeper/conf')))).toBe(editIn('/zookeeper/conf/zoo.cfg'));
    });

    it('names no variable if the image would keep the old file', () => {
      expect(fixOf('disk', service(OFFICIAL, {}, anonymous('/conf')))).toBe(editIn('/conf/zoo.cfg'));
    });

    it('names the variable if the image writes the file at each start', () => {
      const config = '/etc/kafka/zookeeper.properties';
      const facts = inside({ config, 'provided config': config });
      expect(fixOf('disk', service(CONFLUENT, facts, anonymous('/etc/kafka')))).toBe(
        `Under "environment", set ZOOKEEPER_AUTOPURGE_PURGE_INTERVAL: "1". ${APPLY}`,
      );
    });

    it('names a file that the user has mounted into that volume', () => {
      const run = { ...anonymous('/conf'), bindMounts: ['/conf/zoo.cfg'] };
      expect(fixOf('disk', service(OFFICIAL, {}, run))).toMatch(/^In the file that is mounted at /);
    });
  });

  it("uses Confluent's variable for the whitelist only if the image has applied it, and prints no other option", () => {
    const env = { ...CONFLUENT, ZOOKEEPER_4LW_COMMANDS_WHITELIST: 'stat', KAFKA_OPTS: '-Dpassword=hunter2' };
    const rejectedWords = ['mntr'];
    expect(fixOf('monitoring', service(env, { rejectedWords }))).toBe(
      `Under "environment", add -Dzookeeper.4lw.commands.whitelist=srvr,mntr,conf,cons,dump,ruok to the end of KAFKA_OPTS. ${APPLY}`,
    );
    const applied = service(env, { rejectedWords, ...settings({ '4lw.commands.whitelist': 'stat' }) });
    expect(fixOf('monitoring', applied)).toContain('set ZOOKEEPER_4LW_COMMANDS_WHITELIST: "stat,mntr,');
  });

  it('recreates only the servers with the fault, one at a time', () => {
    const servers = [1, 2, 3].map((id) => service(CONFLUENT, id === 1 ? settings() : {}, {}, id));
    expect(fixOf('disk', ...servers)).toMatch(/^[^\n]* services zk2 and zk3 of .* --force-recreate zk2$/);
  });

  it('leaves anonymous volumes to compose', () => {
    expect(stepsOf(service(CONFLUENT, clients(60)))).toEqual([
      expect.stringContaining('Do not use "compose down"'),
      expect.stringContaining(`set ZOOKEEPER_MAX_CLIENT_CNXNS: "120". ${APPLY}`),
    ]);
  });

  it('first copies data that is in the container itself', () => {
    const server = service(BITNAMI, { ...clients(60), disks: [{ ...DISK, mountPoint: '/' }] });
    expect(stepsOf(server)[0]).toContain('docker compose -p shop stop zk1 && docker cp shop-zk1-1:/data/. - | ');
    expect(fixOf('disk', server)).toContain('must be on named volumes first');
  });

  it('first copies anonymous volumes that podman-compose would drop', () => {
    const labels = {
      [COMPOSE_LABEL.project]: 'shop',
      [COMPOSE_LABEL.service]: 'zk1',
      'io.podman.compose.version': '1',
    };
    const server = service(OFFICIAL, clients(60), { compose: composeServiceOf(labels) });
    expect(stepsOf(server)[0]).toContain('docker cp shop-zk1-1:/data/. - | ');
    expect(fixOf('disk', server)).toContain('must be on named volumes first');
  });

  it('moves the whole anonymous volume, if the data is deeper in it', () => {
    const disks = ['/data/home/snapshots', '/data/home/logs'].map((folder) => ({ ...DISK, folder }));
    expect(fixOf('persistence', service(OFFICIAL, { disks }))).toMatch(
      /^Add "shop-zk1-data:\/data" to the .* docker cp shop-zk1-1:\/data\/\. - /,
    );
  });

  it("first saves an application's files, if the container keeps data outside its volumes", () => {
    const server = service(OFFICIAL, { disks: [{ ...DISK, mountPoint: '/' }] });
    expect(fixOf('persistence', server)).toMatch(/also runs an application.* first save .* --force-recreate zk1$/);
    expect(fixOf('persistence', service(OFFICIAL))).not.toContain('application');
  });

  it('does not stop a server whose data is in memory', () => {
    const server = service(OFFICIAL, { disks: [{ ...DISK, device: 'tmpfs' }] });
    expect(fixOf('persistence', server)).toContain('copy the data: docker exec shop-zk1-1 tar');
  });
});

describe('a fix that declares its settings', () => {
  const raise = withSettings('syncLimit')`Raise syncLimit in ${CONFIG_FILE}`;
  const correctId = withSettings('myid')`Correct the id`;

  it.each([
    [raise, CONFLUENT, 'Raise syncLimit in the configuration. This image takes syncLimit from ZOOKEEPER_SYNC_LIMIT'],
    [
      withSettings('fips-mode')`Turn it off`,
      CONFLUENT,
      'Turn it off. This image takes fips-mode from -Dzookeeper.fips-mode in KAFKA_OPTS',
    ],
    [correctId, CONFLUENT, 'Correct the id. This image takes myid from ZOOKEEPER_SERVER_ID'],
  ])('gets the variables for "%s", and needs a new container', (fix, env, expected) => {
    const named = nameVariables(fix, service(env));
    expect(String(named)).toBe(expected);
    expect(effectOf(named)).toBe('replaces-container');
  });

  it('names a mounted file instead', () => {
    expect(nameVariables(raise, service(OFFICIAL, {}, { bindMounts: ['/conf'] }))).toBe(
      'Raise syncLimit in /conf/zoo.cfg',
    );
  });

  it('keeps the container if its image does not rewrite myid', () => {
    expect(nameVariables(correctId, service(BITNAMI))).toBe(correctId);
  });

  it('is not recognized by its wording', () => {
    expect(nameVariables('Raise syncLimit in zoo.cfg', service(CONFLUENT))).toBe('Raise syncLimit in zoo.cfg');
  });
});

/** A server with the image's defaults, and an ensemble of zkd, seen from outside. The soak run has more states. */
import { writeFile } from 'node:fs/promises';
import { beforeAll, expect, it } from 'vitest';
import { compareVersions } from '../../src/runtime/text/versions.js';
import type { ZooKeeperSession } from '../../src/zookeeper/index.js';
import { examplesOf, useExampleRunner } from '../support/scenarios/help-examples.js';
import { docker, succeed, useEnsembles } from '../support/scenario.js';
import { zkd } from '../support/zkd.js';
import {
  readDoctorFindings,
  objectMatching,
  runPlainServers,
  type PlainServers,
} from '../support/scenarios/plain-servers.js';

const ensembles = useEnsembles();
const NO_ENGINE = { env: { DOCKER_HOST: 'tcp://127.0.0.1:1' } };
let server: PlainServers;
let session: ZooKeeperSession;
let at: string[];
const typing = useExampleRunner(() => ({ ZKD_CONNECT: server.connect }));
beforeAll(async () => {
  server = await runPlainServers(ensembles, 1, '--publish', '127.0.0.1::8080', '--env', 'ZOO_CFG_EXTRA=forceSync=no');
  at = ['--connect', server.connect];
  session = await server.open(60_000);
  await session.create('/large', Buffer.alloc(1_040_000));
  await session.create('/large/worker', Buffer.alloc(0), { mode: 'ephemeral' });
});

it('warns about harmful defaults, using the container and its AdminServer', async () => {
  const found = await readDoctorFindings([...at, '--deep']);
  expect(found).toMatchObject(
    objectMatching({
      quorum: /^warn: with 1 voting member/,
      disk: /never purged.*ZOO_AUTOPURGE_PURGEINTERVAL=1/,
      persistence: /^warn: .*\/datalog is on an anonymous volume/,
      'session-timeouts': new RegExp(`^warn: session ${session.id} `),
      'large-znodes': /^warn: the data of \/large has 1040000 bytes/,
      monitoring: /^warn: .*ZOO_4LW_COMMANDS_WHITELIST/,
    }),
  );
  expect(Object.values(found).filter((text) => text.startsWith('unknown'))).toEqual([]);
  expect(await zkd(['doctor', ...at, '--strict'], NO_ENGINE)).toMatchObject({ exitCode: 10 });
});

it('reports checks as unknown with only srvr and a session, and uses --admin-url', async () => {
  expect(await readDoctorFindings(at, NO_ENGINE)).toMatchObject(
    objectMatching({
      writes: /^pass/,
      disk: /^unknown/,
      watches: /^unknown.*4lw.commands.whitelist/,
      'session-timeouts': /^unknown.*40/,
      'open-access': /^unknown: any client can write/,
    }),
  );
  const url = `http://${await docker('port', server.containers.join(), '8080')}`;
  expect(await readDoctorFindings([...at, '--admin-url', url], NO_ENGINE)).toMatchObject(
    objectMatching({ watches: /^pass/, 'same-data': /^pass/ }),
  );
});

it('lists sessions with the default whitelist, and does not claim that an invisible session is absent', async () => {
  const inspect = ['session', 'inspect', BigInt(session.id).toString(), ...at];
  expect(await succeed(inspect)).toMatchObject({
    session: { id: session.id, timeoutMs: 40_000, connected: true, ephemeralPaths: ['/large/worker'] },
  });
  expect(await zkd(inspect, NO_ENGINE)).toMatchObject({
    exitCode: 9,
    stdout: expect.stringContaining('/large/worker') as string,
  });
  expect(await zkd(['session', 'inspect', '0x77', ...at])).toMatchObject({ exitCode: 3 });
  expect(await zkd(['session', 'inspect', '0x77', ...at], NO_ENGINE)).toMatchObject({ exitCode: 9 });
  const { stdout, stderr } = await zkd(['session', 'ls', ...at], NO_ENGINE);
  expect(`${stdout}${stderr}`.match(/"cons"/g)).toHaveLength(1);
});

it('counts none of its own connections, and gives a single server the same id everywhere', async () => {
  expect(await succeed(['cluster', 'status', ...at])).toMatchObject({
    cluster: { members: [{ id: 1, connections: 1 }] },
  });
  expect(await succeed(['session', 'inspect', session.id, ...at])).toMatchObject({ session: { member: 1 } });
});

it('znode du --count lets the server count subtrees', async () => {
  expect(await succeed(['znode', 'du', '/', '--count', ...at])).toMatchObject({
    root: { nodes: 6 },
    entries: [
      { path: '/zookeeper', nodes: 3, bytes: -1 },
      { path: '/large', nodes: 2 },
    ],
  });
});

it('the examples in the help work', async () => {
  await writeFile('zk-0.log', await docker('logs', server.containers.join()));
  let last = '';
  for (const example of examplesOf('doctor')) {
    const { exitCode, output, stdout } = await typing.type(example.replace('127.0.0.1:2181', server.connect));
    expect(exitCode, output).toBe(0);
    last = stdout;
  }
  expect(last).toContain(`zk_ephemerals_count{zk_host="${server.connect}"} 1\n`);
  expect(last).toContain('id="monitoring",status="warn"} 1\n');
  expect(
    last
      .trim()
      .split('\n')
      .filter((line) => !/^(# HELP \w+ .+|# TYPE \w+ gauge|\w+\{.*\} [\d.]+)$/.test(line)),
  ).toEqual([]);
});

it('evaluates all or some members of an ensemble by their addresses', async () => {
  const { cluster } = await ensembles.share(3);
  const statusOf = (connect: string) => zkd(['cluster', 'status', '--connect', connect], NO_ENGINE);
  expect(await statusOf(cluster.connect)).toMatchObject({
    exitCode: 0,
    stdout: expect.stringContaining(': healthy, leader ') as string,
  });
  expect(await statusOf(cluster.members[0]?.address ?? '')).toMatchObject({
    exitCode: 0,
    stdout: expect.stringContaining('does not include members 2, 3') as string,
  });
  const mixed = `${cluster.connect},${server.connect}`;
  expect(await statusOf(mixed)).toMatchObject({
    exitCode: 10,
    stderr: expect.stringContaining(`zkd doctor --connect ${mixed}`) as string,
  });
  expect(await readDoctorFindings(['--connect', mixed], NO_ENGINE)).toMatchObject(
    objectMatching({ 'one-ensemble': /^fail: .* is standalone/ }),
  );
  const own = await readDoctorFindings([], { env: { ZKD_CLUSTER: cluster.name, ZKD_CONNECT: cluster.connect } });
  expect(own).toMatchObject(objectMatching({ quorum: /^pass: 3 of 3/, memory: /^pass/ }));
  // An older image gets a warning whose fix is a command of zkd, and a newer one passes.
  const hasKnownLosses = compareVersions(cluster.members[0]?.version ?? '', '3.9.4') < 0;
  expect(own['release']).toMatch(hasKnownLosses ? /^warn: .*zkd cluster up/ : /^pass/);
  expect(Object.values(own).filter((text) => text.startsWith('fail'))).toEqual([]);
});

/** Servers that follow without being members. The short form is test/unit/cluster/health/non-members.test.ts. */
import { afterEach, expect, it, vi } from 'vitest';
import { IMAGE_3_8 } from '../support/images.js';
import { readDoctorFindings, runPlainServers } from '../support/scenarios/plain-servers.js';
import { docker, IMAGE, succeed, up, useEnsembles, type StatusDocument } from '../support/scenario.js';
import { removeVolumes } from '../support/volumes.js';
import { zkd } from '../support/zkd.js';

const ensembles = useEnsembles();
afterEach(() => ensembles.removeAll());

const SLOW_CHANGE_FLAGS = ['--yes', '--timeout', '5m'];
const POLLING = { timeout: 120_000, interval: 1000 };

async function warningsOf(...target: string[]): Promise<readonly string[]> {
  const { stdout } = await zkd(['cluster', 'status', ...target, '--json']);
  return (JSON.parse(stdout) as StatusDocument).warnings ?? [];
}

/** Copies a member's volumes, as a lost host would keep them. Returns a function that starts a server on the copy. */
async function keepCopy(name: string, id: number, image: string): Promise<() => Promise<string>> {
  const member = `zkd-${name}-${id}`;
  const copy = `${name}-lost-${id}`;
  const mounts: string[] = [];
  for (const kind of ['conf', 'data', 'datalog']) {
    ensembles.defer(() => removeVolumes(`${copy}-${kind}`));
    const volumes = ['--volume', `${member}-${kind}:/from:ro`, '--volume', `${copy}-${kind}:/to`];
    const asRoot = ['--rm', '--network', 'none', '--user', '0'];
    await docker('run', ...asRoot, '--entrypoint', 'cp', ...volumes, image, '-a', '/from/.', '/to/');
    mounts.push('--volume', `${copy}-${kind}:/${kind}`);
  }
  return async () => {
    ensembles.defer(() => docker('rm', '--force', '--volumes', copy));
    const network = ['--network', `zkd-${name}`, '--hostname', member, '--network-alias', member];
    await docker('run', '--detach', '--name', copy, '--user', '1000:1000', ...network, ...mounts, image);
    return copy;
  };
}

it.each([IMAGE, IMAGE_3_8])('status and doctor report a former voter and a former observer of %s', async (image) => {
  const name = ensembles.name();
  await up(
    name,
    '--image',
    image,
    '--client-port',
    'auto',
    '--heap',
    '64m',
    '--size',
    '2',
    '--observers',
    '1',
    ...SLOW_CHANGE_FLAGS,
  );
  const startVoter = await keepCopy(name, 2, image);
  const startObserver = await keepCopy(name, 3, image);
  const { cluster } = await up(name, '--size', '1', '--observers', '0', ...SLOW_CHANGE_FLAGS);
  expect(await warningsOf(name)).toEqual([]);

  const observer = await startObserver();
  const oneWarning = new RegExp(`^A server that is not a member .*\\(id 3, address [\\d.]+, container ${observer}\\)`);
  await vi.waitFor(async () => expect(await warningsOf(name)).toEqual([expect.stringMatching(oneWarning)]), POLLING);
  const voter = await startVoter();
  const twoWarnings = /^2 servers that are not members .*\(id 3, [^;]*; id 2, [^;]*\)/;
  await vi.waitFor(async () => expect(await warningsOf(name)).toEqual([expect.stringMatching(twoWarnings)]), POLLING);
  expect(await warningsOf('--connect', cluster.connect)).toEqual([expect.stringMatching(/^2 servers /)]);
  expect((await readDoctorFindings(['--connect', cluster.connect]))['non-members']).toMatch(
    /^warn: 2 servers .*id 3, .*id 2, /,
  );

  const finding = (await readDoctorFindings(['--cluster', name]))['non-members'] ?? '';
  const suggested = /docker (stop .*)$/.exec(finding)?.[1]?.split(' ') ?? [];
  expect(suggested.toSorted()).toEqual(['stop', voter, observer].toSorted());
  await docker(...suggested);
  expect(await warningsOf(name)).toEqual([]);
  expect((await readDoctorFindings(['--cluster', name]))['non-members']).toMatch(/^pass/);
});

it('the doctor finds an unlisted observer of servers that allow only srvr', async () => {
  const { containers, connect } = await runPlainServers(ensembles, 2, '--env', 'ZK_SERVER_HEAP=64');
  expect((await readDoctorFindings(['--connect', connect]))['non-members']).toMatch(/^pass/);
  const network = containers[0]?.replace(/-1$/, '') ?? '';
  const voters = containers.map((container, index) => `server.${index + 1}=${container}:2888:3888;2181`);
  const servers = [...voters, `server.7=${network}-7:2888:3888:observer;2181`].join(' ');
  ensembles.defer(() => docker('rm', '--force', '--volumes', `${network}-7`));
  const variables = ['--env', 'ZOO_MY_ID=7', '--env', `ZOO_SERVERS=${servers}`];
  await docker('run', '--detach', '--name', `${network}-7`, '--network', network, ...variables, IMAGE);
  await vi.waitFor(async () => {
    expect((await readDoctorFindings(['--connect', connect]))['non-members']).toMatch(
      /^warn: a server .*\(id 7, address .*-7\)/,
    );
  }, POLLING);
});

it('status reports no non-member while members join, are replaced, and leave', async () => {
  const name = ensembles.name();
  await up(
    name,
    '--image',
    IMAGE,
    '--client-port',
    'auto',
    '--heap',
    '64m',
    '--size',
    '1',
    '--growable',
    ...SLOW_CHANGE_FLAGS,
  );
  const changes = [
    ['--size', '3', '--observers', '1'],
    ['--heap', '72m'],
    ['--size', '1', '--observers', '0'],
  ];
  const seen: string[] = [];
  for (const flags of changes) {
    const change = { isDone: false };
    const applied = succeed(['cluster', 'up', name, ...flags, ...SLOW_CHANGE_FLAGS]).finally(
      () => (change.isDone = true),
    );
    const watched = vi.waitUntil(
      async () => {
        seen.push(...(await warningsOf(name)));
        return change.isDone;
      },
      { timeout: 300_000, interval: 200 },
    );
    await Promise.all([applied, watched]);
  }
  expect(seen.filter((warning) => !/^A (resize|change of settings)/.test(warning))).toEqual([]);
});

/** Released ensembles that need a host of their own: for a swarm, or to keep their name. Samples: test/released. */
// @module-tag root
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { openEngine } from '../../../src/engine/index.js';
import { releasesWith } from '../../released/releases.js';
import { imageReplacements, readSample, recreateEnsemble, recreateFolder } from '../../released/samples.js';
import { recreateOnSwarm } from '../../released/swarm-sample.js';
import { useSwarmHosts } from '../../support/machines/swarm-hosts.js';
import { itInSoak } from '../../support/run/long-forms.js';

const hosts = useSwarmHosts(['host1']);

async function type(command: string): Promise<string> {
  const { exitCode, all } = await hosts.run('host1', command);
  expect(exitCode, `${command}\n${all}`).toBe(0);
  return all;
}

/** `checkMember` runs after the change, which has replaced the member. */
async function adoptOnSwarm(sample: string, checkMember?: () => Promise<void>): Promise<void> {
  await type('docker swarm init --advertise-addr 10.0.0.1');
  await recreateOnSwarm(hosts.endpoint('host1'), sample);
  await type('zkd cluster wait oldswarm');
  expect(JSON.parse(await type('zkd cluster up oldswarm --json --quiet'))).toMatchObject({
    changed: false,
    cluster: { connect: '10.0.0.1:2181' },
  });
  await type('zkd cluster up oldswarm --heap 72m --yes');
  expect(await type('zkd znode get /kept --cluster oldswarm')).toBe('on a swarm');
  await checkMember?.();
  await type('zkd cluster down oldswarm --volumes');
  expect(await type('docker service ls --quiet; docker config ls --quiet; docker secret ls --quiet')).toBe('');
  await type('docker swarm leave --force');
}

it('an ensemble of v2 on a swarm is adopted, changed with its data, and removed', () => adoptOnSwarm('v2/swarm.json'));

const LATER_SAMPLES = ['swarm.json', 'secure-swarm.json'].flatMap((file) =>
  releasesWith(file, 'v3').map((release) => `${release}/${file}`),
);

for (const sample of LATER_SAMPLES)
  itInSoak(`the ensemble in ${sample} is adopted, changed and removed`, () => adoptOnSwarm(sample));

async function expectPrivateValues(): Promise<void> {
  const member = '"$(docker ps --quiet --filter name=zkd-oldswarm-1 | head -n 1)"';
  const files = await type(`docker exec ${member} sh -c 'cat /conf/zoo.cfg /conf/zkd-set-*'`);
  expect(files).toMatch(/^ssl\.keyStore\.password=not-a-secret-key$/m);
  expect(files).toContain('"-Dmetrics.password=not-a-secret-option"');
}

for (const release of releasesWith('private-swarm.json'))
  itInSoak(`an ensemble of ${release} on a swarm keeps its private values in a change`, () =>
    adoptOnSwarm(`${release}/private-swarm.json`, expectPrivateValues),
  );

// Certificates contain the name of the ensemble, which can only be kept on an engine that no other test uses.
itInSoak('a secure ensemble of v3 gets a new member, and a user keeps the key in the folder of v3', async () => {
  const engine = await openEngine({ dockerHost: hosts.endpoint('host1') });
  onTestFinished(() => engine.close());
  await recreateEnsemble(engine, readSample('v3/secure-ensemble.json', await imageReplacements(engine)));
  const folder = await mkdtemp(join(tmpdir(), 'zkd-released-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await recreateFolder(folder, readSample('v3/users.json', { '/folder-of-the-users': folder }));
  const key = await readFile(join(folder, 'alice/user.pem'), 'utf8');

  await type('zkd cluster wait oldsecure');
  await type('zkd cluster up oldsecure --observers 1 --yes');
  await type(`zkd cluster user add alice --out ${folder} --cluster oldsecure`);
  expect(await readFile(join(folder, 'alice/user.pem'), 'utf8')).toBe(key);
  const readFromNewMember = 'zkd znode get /closed --connect "${ZKD_CONNECT#*,}"';
  expect(await type(`set -a; . ${folder}/alice/zkd.env; ${readFromNewMember}`)).toBe('for alice');
  await type('zkd cluster down oldsecure --volumes');
});

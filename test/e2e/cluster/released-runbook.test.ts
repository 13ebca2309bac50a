/**
 * Runbooks that a release has written for containers finish with the current zkd. test/soak/released-runbook.test.ts
 * runs those for Kubernetes and for hosts. Samples: test/released.
 */
import { rm, writeFile } from 'node:fs/promises';
import { describe, expect, it } from 'vitest';
import { releasesWith, type Release } from '../../released/releases.js';
import {
  expectSampleLedger,
  readRunbook,
  recreateRestoreSources,
  recreateWorkFolder,
  type RunbookName,
} from '../../released/runbook-sample.js';
import { imageReplacements, readSample, recreateEnsemble } from '../../released/samples.js';
import { freePort } from '../../support/free-port.js';
import { itInSoak } from '../../support/run/long-forms.js';
import { docker, useEnsembles } from '../../support/scenario.js';
import { removeVolumes } from '../../support/volumes.js';
import { Operator, REPEATED_RUNBOOK } from '../../support/scenarios/outage.js';

const ensembles = useEnsembles();
const SAMPLE_PORTS = [28241, 28242, 28243];

const toShortId = (id: string): string => id.replace('sha256:', '').slice(0, 12);
const inspect = (format: string, ...names: string[]): Promise<string> =>
  docker('container', 'inspect', `--format={{${format}}}`, ...names);

/** Recreates the servers that the killed runbook has stopped, and gives an operator a runbook for them. */
async function recreateOutage(release: Release, runbook: RunbookName) {
  const name = `${ensembles.name()}-plain`;
  const containers = [1, 2, 3].map((id) => `${name}-${id}`);
  const volumes = containers.flatMap((server) =>
    ['conf', 'data', 'datalog', 'logs'].map((kind) => `${server}-${kind}`),
  );
  const words: Record<string, string> = { oldplain: name };
  const addresses: string[] = [];
  for (const port of SAMPLE_PORTS) {
    const address = `127.0.0.1:${await freePort()}`;
    words[`127.0.0.1:${port}`] = address;
    addresses.push(address);
  }
  ensembles.defer(async () => {
    await docker('rm', '--force', '--volumes', ...containers);
    await removeVolumes(...volumes);
    await docker('network', 'rm', name);
  });
  const image = await imageReplacements(ensembles.engine);
  await recreateEnsemble(ensembles.engine, readSample(`${release}/interrupted-runbook.json`, { ...words, ...image }));

  for (const [index, container] of containers.entries()) {
    words[`short-id-of-server-${index + 1}`] = toShortId(await inspect('.Id', container));
    words['short-id-of-the-image'] = toShortId(await inspect('.Image', container));
  }
  const operator = new Operator([]);
  await writeFile(operator.runbook, readRunbook(release, runbook, operator.folder, words));
  return { containers, addresses, operator, words };
}

describe.each(releasesWith('runbooks'))('a runbook of %s for containers', (release) => {
  it(
    'finishes a rescue that was killed after step 3, and stops no server once the quorum is back',
    REPEATED_RUNBOOK,
    async () => {
      const { containers, addresses, operator, words } = await recreateOutage(release, 'containers-rescue');
      const work = await recreateWorkFolder(release, operator.folder, words);
      await operator.run();
      await expectSampleLedger(release, addresses);

      // Without its progress, the script starts with step 1, in which zkd exits with 10.
      await rm(work, { recursive: true });
      const startTimes = await inspect('.State.StartedAt', ...containers);
      await operator.run();
      expect(await inspect('.State.StartedAt', ...containers)).toBe(startTimes);
    },
  );

  itInSoak('restores a backup to a point in time', async () => {
    const { containers, addresses, operator } = await recreateOutage(release, 'containers-restore');
    await recreateRestoreSources(release, operator.folder);
    await docker('start', ...containers.slice(2));
    const readStatus = () =>
      docker('exec', ...containers.slice(2), 'sh', '-c', 'echo srvr | nc -N 127.0.0.1 2181 || true');
    await expect.poll(readStatus, { timeout: 60_000, interval: 500 }).toContain('not currently serving');
    await operator.run();
    await expectSampleLedger(release, addresses, 2);
  });
});

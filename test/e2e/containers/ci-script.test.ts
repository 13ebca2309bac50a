/** Runs the CI guide's scripts for a service as written: twice in a row, and as two jobs on one engine. */
// @module-tag gcc
import { writeFile } from 'node:fs/promises';
import { execa } from 'execa';
import { beforeAll, describe, expect, it } from 'vitest';
import { httpServerImage } from '../../support/http-server.js';
import { ZKD } from '../../support/machines/machine.js';
import { deriveImage } from '../../support/own-image.js';
import { docker, expectNothingLeft, IMAGE, useEnsembles } from '../../support/scenario.js';
import { findCodeBlock, readManual } from '../../support/scenarios/manual-section.js';

const ensembles = useEnsembles();
const GUIDE = readManual('docs/ci.md');
const SHORT_SCRIPT = findCodeBlock(GUIDE, 'trap ');
const WHOLE_SCRIPT = findCodeBlock(GUIDE, 'containers rollout');

/** The test's words for those of the guide. All jobs use the same names for their services. */
const words = new Map<string, string>();
let prefix: string;

beforeAll(async () => {
  prefix = ensembles.name();
  const server = await httpServerImage();
  for (const version of [1, 2]) {
    const changes = [`ENV NAME=version-${version}`, 'ENV GRACE_MS=0'];
    words.set(`web:${version}`, await deriveImage(ensembles, { from: server, changes }));
  }
  // ZooKeeper's image has a shell, and anonymous volumes.
  const worker = await deriveImage(ensembles, {
    from: IMAGE,
    changes: ['WORKDIR /', 'CMD ["./work"]'],
    files: { work: '#!/bin/sh\ntrap exit TERM\nsleep 600 & wait\n', migrate: '#!/bin/sh\necho migrated\n' },
  });
  words.set('worker:1', worker).set('worker:2', worker);
  words.set('web', `${prefix}-web`).set('worker', `${prefix}-worker`);
  words.set('zkd', ZKD);
  await writeFile('config.yaml', 'shop:\n  pool.size: 10\n');
});

/** Like a runner, it writes both streams to one log, and waits until that pipe is closed. */
async function runJob(script: string, name: string, lastLines = ''): Promise<string> {
  const lines = `exec 2>&1\n${script}${lastLines}`
    .replace('ci-$RANDOM$RANDOM', name)
    .replaceAll(/\b(?:web|worker)(?::\d)?(?=\s)|\bzkd(?= )/g, (word) => words.get(word) ?? word);
  const env = { ZKD_CLUSTER_IMAGE: IMAGE, ZKD_PULL: 'never' };
  const { stdout, exitCode } = await execa('bash', ['-c', lines], { env, stdin: 'ignore', reject: false });
  expect(exitCode, stdout).toBe(0);
  return stdout;
}

async function expectRemoved(name: string, log: string): Promise<void> {
  await expectNothingLeft(name);
  expect(await docker('ps', '--all', '--quiet', '--filter', `name=${prefix}-w`)).toBe('');
  expect(log).toMatch(/\(process \d+\) has exited/);
}

describe('the script at the start of the guide', () => {
  it('lists the replicas, and leaves nothing', async () => {
    const name = ensembles.name();
    const log = await runJob(SHORT_SCRIPT, name);
    expect(log.match(/-web-\d .* running/g)).toHaveLength(2);
    expect(log).toContain('migrated');
    await expectRemoved(name, log);
  });
});

describe('the script with a configuration, workers, a balancer and a rollout', () => {
  const READ_CONFIG = 'docker cp "$(zkd containers ls web -q | head -n 1):/tmp/shop.json" - | tar -xO\n';

  function expectWholeJob(log: string): void {
    expect(log).toContain('migrated');
    expect(log).toContain('version-2');
    expect(log).toMatch(/"size": "?10/);
    expect(log).not.toMatch(/warning/i);
  }

  it('passes twice in a row', async () => {
    const name = ensembles.name();
    for (let round = 0; round < 2; round += 1) {
      const log = await runJob(WHOLE_SCRIPT, name, READ_CONFIG);
      expectWholeJob(log);
      await expectRemoved(name, log);
    }
  });

  it('passes as two jobs at once, each of which sees only its own containers', async () => {
    const names = [ensembles.name(), ensembles.name()];
    const logs = await Promise.all(names.map((name) => runJob(WHOLE_SCRIPT, name, READ_CONFIG)));
    for (const [index, name] of names.entries()) {
      const log = logs[index] ?? '';
      expectWholeJob(log);
      expect(log).not.toContain(names[1 - index]);
      await expectRemoved(name, log);
    }
  });
});

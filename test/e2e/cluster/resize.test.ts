/**
 * An ensemble grows and shrinks, on an image whose servers and zkCli.sh start as slowly as those of the official one.
 * test/soak/resize.test.ts continues to five members, also on ZooKeeper 3.8.
 * test/unit/cluster/actions/up/resize-interrupted.test.ts kills zkd at every change on a fake engine.
 */
// @module-tag curator
import { afterAll, beforeAll, expect, it } from 'vitest';
import { testEnsembleName } from '../../support/ensembles.js';
import { isSoak } from '../../support/run/long-forms.js';
import { testResizing } from '../../support/scenarios/resize.js';
import { docker, IMAGE } from '../../support/scenario.js';
import { buildWithoutArchives } from '../../support/without-archives.js';

const image = `zkdtest/without-archives:${testEnsembleName()}`;
beforeAll(() => buildWithoutArchives(IMAGE, image));
afterAll(() => docker('image', 'rm', '--force', image));

it('the image of this scenario gives Java neither an archive nor a compiler option', async () => {
  const script = 'ZOOBINDIR=$PWD/bin; . bin/zkEnv.sh; echo "$SERVER_JVMFLAGS $CLIENT_JVMFLAGS"';
  const flags = await docker('run', '--rm', '--network', 'none', '--entrypoint', 'bash', image, '-c', script);
  expect(flags).toContain('-Xmx');
  expect(flags).not.toMatch(/SharedArchiveFile|TieredStopAtLevel/);
});

testResizing(image, isSoak ? 5 : 3);

/** The engine's disk is full before an ensemble is created. For a running one, see test/soak/full-disk.test.ts. */
// @module-tag root
import { afterEach, describe, expect, it } from 'vitest';
import { expectUpFailsOnFullDisk, usePrivateEngine } from '../../support/machines/private-engine.js';
import { itInSoak } from '../../support/run/long-forms.js';
import { expectJsonFailure, expectNothingLeft, IMAGE, useEnsembles } from '../../support/scenario.js';
import { zkd } from '../../support/zkd.js';

const engine = usePrivateEngine();
const ensembles = useEnsembles();
const ARGS = ['--image', IMAGE, '--heap', '64m', '--tick-time', '500ms'] as const;

afterEach(() => engine.freeDisk());

describe('up on a full disk', () => {
  // It may fail at the container's layer, at its volumes, or at their files. test/soak/full-disk.test.ts covers more.
  it("exits with 1 and the engine's message, and leaves nothing behind", async () => {
    await engine.fillDisk('root', 200_000);
    await expectUpFailsOnFullDisk(ensembles.name());
  });

  // The short form is in test/unit/cluster/health/await-ready.test.ts.
  itInSoak('exits with 7 and the cause if only the server has no space, and leaves nothing behind', async () => {
    const name = ensembles.name();
    await engine.fillDisk('others');
    // A growable member starts in the same way as the members of larger ensembles.
    const failure = expectJsonFailure(
      await zkd(['cluster', 'up', name, ...ARGS, '--size', '1', '--growable', '--timeout', '5m', '--json']),
      {
        exitCode: 7,
        code: 'timeout',
        messageParts: [
          'cannot become ready',
          'crash loop: ',
          'no space left on its data volume',
          'Everything that was created has been removed',
        ],
      },
    );
    expect(failure.message).toMatch(/No space left on device/);
    await expectNothingLeft(name);
  });
});

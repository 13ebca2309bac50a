import { describe, expect, it } from 'vitest';
import { readPastTree } from '../../../src/backup/index.js';
import { SILENT_PROGRESS } from '../../../src/cli/terminal/progress.js';
import { logOf, snapshotOf, sourceWith, stepsOf, type Step } from '../../support/data-files.js';

const observer = { ...SILENT_PROGRESS, caution: (): void => undefined };
const context = { observer, signal: new AbortController().signal };
const steps = stepsOf(1n);

describe('the sequence counter of a past znode', () => {
  const child = (parentSequence: number, isEphemeral = false): Step =>
    steps.create('/app/child', '', isEphemeral, parentSequence);
  const removal = steps.delete('/app/child');

  it.each([
    ['is that of the snapshot', [steps.set('/app', 'new')], 7],
    ['counts children that are gone, and ephemeral ones', [child(8), removal, child(9, true), removal], 9],
    ['does not fall if the snapshot has later changes', [child(5), removal], 7],
    ['starts again with a new znode', [steps.delete('/app'), steps.create('/app'), child(1)], 1],
  ])('%s', async (_, log, expected) => {
    const source = sourceWith({ 'snapshot.0': snapshotOf('', { nextSequence: 7 }), 'log.1': logOf(1n, log) });
    const { records } = await readPastTree(source, '/app', { acceptDataLoss: false }, context);
    expect(records[0]?.nextSequence).toBe(expected);
  });
});

// Memory and time of `znode restore` from generated snapshots into one server, at two sizes.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { writeSnapshot } from './generated-snapshot.js';
import { against, compareSeveral, peakMegabytes } from './measure.js';

const MAX_MB = 300;

export function undoBenches({ ensemble: { up, name }, zkdScript, nodes }) {
  /** Restores from a snapshot with `count` znodes, and returns the peak memory and the duration. */
  async function restore(shape, count, ...flags) {
    const folder = mkdtempSync(join(tmpdir(), 'undo.'));
    const file = join(folder, 'snapshot.0');
    writeSnapshot(file, shape, count);
    const args = [zkdScript, 'znode', 'restore', '/app', '--backup', file, '--cluster', name, ...flags];
    const startedAt = performance.now();
    const megabytes = await peakMegabytes(folder, args);
    const ms = performance.now() - startedAt;
    rmSync(folder, { recursive: true });
    return { megabytes, ms };
  }

  /** Runs three restores, each on the tree that the previous one has left. */
  async function restoreInTurn(shape, count) {
    return {
      missing: await restore(shape, count, '--yes'),
      unchanged: await restore(shape, count, '--yes'),
      pruned: await restore(shape, 0, '--yes', '--prune'),
    };
  }

  const memoryRow = (title, { megabytes }) => against(`${title}, most memory`, MAX_MB, 1, () => megabytes, 'MB');
  const row = (comparison, baseline, subject) =>
    compareSeveral({ comparisons: [comparison], rounds: 1, isWarm: true, measure: () => [baseline, subject] });
  const timeRow = (title, small, large) =>
    row({ name: title, baseline: 'ten times a tenth of them' }, 10 * small.ms, large.ms);

  return {
    async undo() {
      const size = nodes(1_000_000);
      await up('--size', '1', '--heap', '2g');
      const rows = [];
      for (const shape of ['tree', 'siblings']) {
        const small = await restoreInTurn(shape, Math.ceil(size / 10));
        const large = await restoreInTurn(shape, size);
        for (const state of Object.keys(large)) {
          const title = `znode restore, ${size} ${shape === 'tree' ? 'znodes' : shape}, ${state}`;
          rows.push(await memoryRow(title, large[state]), await timeRow(title, small[state], large[state]));
        }
      }
      return rows.flat();
    },
    async 'undo-dry-run'() {
      const size = nodes(10_000_000);
      await up('--size', '1');
      const small = await restore('tree', Math.ceil(size / 10), '--dry-run', '--json');
      const large = await restore('tree', size, '--dry-run', '--json');
      const title = `znode restore --dry-run --json, ${size} znodes, missing`;
      const growth = { name: `${title}, most memory`, baseline: 'a tenth of them', unit: 'MB' };
      return [
        await memoryRow(title, large),
        await row(growth, small.megabytes, large.megabytes),
        await timeRow(title, small, large),
      ].flat();
    },
  };
}

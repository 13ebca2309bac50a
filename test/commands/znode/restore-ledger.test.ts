/**
 * Undoes random accidents with `--until`, while a second session writes to the same znodes. A ledger of all writes says
 * what the tree must be afterwards. ZKD_SEED sets other accidents.
 */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { ChangeDocument } from '../../../src/cli/render/undo/undo-change.js';
import { isWithin } from '../../../src/znodes/index.js';
import { parentPath } from '../../../src/zookeeper/index.js';
import { ACCIDENTS, AccidentLedger, type Entry, type NodeState } from '../../support/worlds/accident-ledger.js';
import { useLoggedTrees } from '../../support/worlds/logged-tree.js';

const createTree = useLoggedTrees();
const ROUNDS = { numRuns: 60 };
const FIELDS = ['data', 'acl'] as const;

/** Returns the state that the writes of one znode lead to. */
function replay(entries: readonly Entry[]): NodeState | undefined {
  let state: NodeState | undefined;
  for (const { type, fields } of entries) {
    if (type === 'delete') state = undefined;
    else if (type === 'create') state = fields as NodeState;
    else state &&= { ...state, ...fields };
  }
  return state;
}

it('--deleted brings back each znode as it was at its delete, and changes nothing else', () =>
  fc.assert(
    fc.property(ACCIDENTS, async (accident) => {
      const ledger = new AccidentLedger(createTree());
      const range = await ledger.play(accident, 'trees');
      const expected = await ledger.readTree();
      const deletes = ledger.entries.filter(({ type, isAccident }) => type === 'delete' && isAccident);
      const missing = deletes.filter(({ path }) => !expected.has(path));
      for (const { path, earlier } of missing.toReversed()) expected.set(path, earlier ?? expect.unreachable());

      for (let run = 0; run < 2; run += 1) {
        const { exitCode, stderr } = await ledger.tree.restore(`/app --deleted ${range} --yes`);
        expect(exitCode, stderr).toBe(deletes.length === 0 ? 3 : 0);
        const actual = await ledger.readTree();
        // A parent that someone else has deleted comes back, too.
        for (const { path } of missing)
          if (!expected.has(parentPath(path) ?? '')) actual.delete(parentPath(path) ?? '');
        expect(actual).toEqual(expected);
      }
    }),
    ROUNDS,
  ));

it('--changed takes back the writes of the accident, keeps all others, and reports what remains', () =>
  fc.assert(
    fc.property(ACCIDENTS, async (accident) => {
      const ledger = new AccidentLedger(createTree());
      const range = await ledger.play(accident, 'leaves');
      const before = await ledger.readTree();
      const { exitCode, stdout } = await ledger.tree.restore(`/app --changed ${range} --yes --json`);
      const after = await ledger.readTree();
      const { change } = JSON.parse(stdout) as { change?: ChangeDocument };
      const skipped = change?.skipped.map(({ path }) => path) ?? [];
      expect(exitCode, stdout).toBe(skipped.length > 0 ? 9 : 0);

      for (const path of new Set(ledger.entries.map((entry) => entry.path))) {
        const entries = ledger.entries.filter((entry) => entry.path === path);
        const state = after.get(path);
        const sinceAccident = entries.slice(entries.findIndex(({ isAccident }) => isAccident));
        const isUndisturbed = sinceAccident.every(({ isAccident }) => isAccident);
        const withoutAccident = replay(entries.filter(({ isAccident }) => !isAccident));
        if (entries.every(({ isAccident }) => !isAccident) || skipped.includes(path)) {
          expect(state, path).toEqual(before.get(path));
          expect(isUndisturbed, `${path} is skipped`).toBe(false);
        } else if (withoutAccident && before.has(path)) {
          expect(state, path).toEqual(withoutAccident);
        } else if (isUndisturbed) {
          const hasChildren = [...after.keys()].some((other) => other !== path && isWithin(path, other));
          expect(state, path).toEqual(withoutAccident ?? (hasChildren ? before.get(path) : undefined));
        }
        for (const field of FIELDS) {
          const last = entries.findLast(({ type, fields }) => type === 'delete' || field in fields);
          if (last && !last.isAccident) expect(state?.[field], `the ${field} of ${path}`).toBe(last.fields[field]);
        }
      }

      await ledger.tree.restore(`/app --changed ${range} --yes`);
      expect(await ledger.readTree(), 'after a second run').toEqual(after);
    }),
    ROUNDS,
  ));

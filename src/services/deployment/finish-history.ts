/** Determines what an undo returns to after a rollout has finished. Pure. */
import { nameOf, seriesOf } from './desired.js';
import type { History, Revision } from './history.js';

export function finishHistory(history: History, isUndo: boolean): History {
  const { earlier, ...own } = history;
  const sequence = history.sequence + 1;
  if (earlier && isUndo) return { ...earlier, sequence };
  if (earlier) return { ...withReplicasOf(history, earlier), sequence, isFinished: true };
  // A second undo must not add or remove containers again.
  const undone = isUndo && { added: [], removed: [] };
  return { ...own, ...undone, sequence, isFinished: true, isUndone: isUndo };
}

/** Adapts the earlier history, so that its undo keeps the number of replicas and also reverts the new ones. */
function withReplicasOf(scaling: History, earlier: History): History {
  const scaledSeries = new Set([...scaling.added, ...scaling.removed].map(seriesOf));
  const isScaled = (name: string): boolean => scaledSeries.has(seriesOf(name));
  const newNames = new Set([...earlier.added.filter(isScaled), ...scaling.added]);
  const copies = [...newNames].flatMap((name): Revision[] => {
    const template = earlier.previous.find((revision) => seriesOf(nameOf(revision)) === seriesOf(name));
    const isKnown = earlier.previous.some((revision) => nameOf(revision) === name);
    return template && !isKnown ? [{ ...template, spec: { ...template.spec, name } }] : [];
  });
  return {
    ...earlier,
    previous: [...earlier.previous, ...copies],
    added: earlier.added.filter((name) => !isScaled(name)),
    removed: earlier.removed.filter((name) => !isScaled(name)),
  };
}

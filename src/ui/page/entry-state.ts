/** Keeps the state of a view, such as its filters and searches, for each entry of the browser's history. */
import { onNewEntry, readEntry } from './address.js';
import { useRedraw } from './use-redraw.js';

/** The values for each position in the history. */
const entryStates: (Map<string, unknown> | undefined)[] = [];

onNewEntry((position) => entryStates.splice(position));

/** Works like `useState`, but the value belongs to an entry of the history: a link resets it, and Back restores it. */
export function useEntryState<Value>(name: string, initial: Value): [Value, (value: Value) => void] {
  const redraw = useRedraw();
  const { hash, position } = readEntry();
  const key = `${hash} ${name}`;
  const states = entryStates[position] ?? new Map<string, unknown>();
  entryStates[position] = states;
  if (!states.has(key)) states.set(key, initial);
  const setValue = (value: Value): void => {
    states.set(key, value);
    redraw();
  };
  return [states.get(key) as Value, setValue];
}

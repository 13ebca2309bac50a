/** Finds the rows of a list in its JSON document. Pure. */
import type { Dot } from './fields.js';

type Document = Readonly<Record<string, unknown>>;

const listOf = (value: unknown): readonly unknown[] => value as readonly unknown[];

/** The lists whose rows are not simply the first list of objects in the document. */
const ROW_READERS: Readonly<Record<string, (document: Document) => unknown>> = {
  'cluster user ls': ({ users, removals }) => [...listOf(users), ...listOf(removals)],
  'containers resolve': (document) => document['instances'] ?? [document],
  'lb up': ({ balancer }) => (balancer ? [balancer] : []),
  'znode du': ({ entries, root }) => [...listOf(entries), root],
  'znode ls': ({ nodes, children }) => nodes ?? listOf(children).map((name) => ({ name })),
};

/** The boolean flag without which the rows of a command do not have a field. */
const FLAGS_BY_FIELD: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'znode ls': { stat: 'long', data: 'data', base64: 'data' },
};

/** Returns the values that the dot stands for, one after another. */
export function readRows(command: string, { rows }: Dot, document: object): readonly unknown[] {
  if (rows === undefined) return [document];
  const fields = document as Document;
  return listOf(ROW_READERS[command]?.(fields) ?? fields[rows]);
}

export function findRequiredFlags(command: string, fields: readonly string[]): string[] {
  return fields.flatMap((field) => FLAGS_BY_FIELD[command]?.[field] ?? []);
}

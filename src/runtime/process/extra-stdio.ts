/**
 * Entries of a child's `stdio` after the first three. They keep the child from inheriting file descriptors that a
 * library has opened as inheritable.
 */
export type ExtraStdio = (number | 'ignore')[];

let listKept: () => ExtraStdio = () => [];

export const getExtraStdio = (): ExtraStdio => listKept();

/** Calls `list` at each start of a child from now on. */
export const setExtraStdioProvider = (list: () => ExtraStdio): void => {
  listKept = list;
};

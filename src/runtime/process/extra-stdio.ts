/**
 * Entries of a child's `stdio` after the first three. They keep the child from inheriting file descriptors that a
 * library has opened as inheritable.
 */
export type ExtraStdio = (number | 'ignore')[];

let provideExtraStdio: () => ExtraStdio = () => [];

export const getExtraStdio = (): ExtraStdio => provideExtraStdio();

/** Calls `provider` at each start of a child from now on. */
export const setExtraStdioProvider = (provider: () => ExtraStdio): void => {
  provideExtraStdio = provider;
};

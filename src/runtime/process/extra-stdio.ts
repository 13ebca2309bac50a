/**
 * The entries of a child process's `stdio` option after stdin, stdout and stderr. They keep the child from inheriting
 * file descriptors that a library has opened as inheritable.
 */
export type ExtraStdio = (number | 'ignore')[];

let provideExtraStdio: () => ExtraStdio = () => [];

export const getExtraStdio = (): ExtraStdio => provideExtraStdio();

/** Sets the function that is called for the extra entries whenever a child is started. */
export const setExtraStdioProvider = (provider: () => ExtraStdio): void => {
  provideExtraStdio = provider;
};

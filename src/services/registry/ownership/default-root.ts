/**
 * The default root of the registry. Its children are services, and their children are instances. This is the layout of
 * Curator's service discovery and of registrator.
 */
export const DEFAULT_ROOT = '/docker';

/** Returns the arguments that select a root in a suggested command. */
export const rootFlags = (root: string, flag = '--root'): string[] => (root === DEFAULT_ROOT ? [] : [flag, root]);

/** Loads the readers of a server's log and files, which most commands that select an ensemble do not need. */
export const loadServerAccess = () => import('../../access/index.js');

/** Removes the event of its connection, which zkCli.sh prints from another thread, even in the middle of a list. */
export const withoutConnectionEvent = (stdout: string): string =>
  stdout.replaceAll(/\n(WATCHER::|WatchedEvent .*)\n/g, '');

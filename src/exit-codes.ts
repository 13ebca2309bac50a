/**
 * The exit codes of zkd. The help, `docs/exit-codes.md` and the JSON document of an error are generated from this
 * table. Scripts rely on these numbers, so a change needs an upgrade step (docs/upgrading.md).
 */
export const EXIT_CODES = {
  ok: { number: 0, meaning: 'The command succeeded, or had nothing to do.' },
  failure: { number: 1, meaning: 'An unexpected error occurred.' },
  usage: { number: 2, meaning: 'A flag, argument or input file is invalid, or a confirmation is missing.' },
  'not-found': { number: 3, meaning: 'The ensemble, member, container, znode or key does not exist.' },
  conflict: {
    number: 4,
    meaning: 'Something already exists, has a different version or is not empty, or a port or name is in use.',
  },
  'engine-unavailable': {
    number: 5,
    meaning: 'The container engine is unreachable or denies access, or an image is not available.',
  },
  'zookeeper-unavailable': { number: 6, meaning: 'ZooKeeper is unreachable or has no quorum.' },
  timeout: { number: 7, meaning: 'The command timed out, for example while it waited for a lock.' },
  lost: { number: 8, meaning: 'The lock or the leadership was lost while your command was running.' },
  partial: {
    number: 9,
    meaning: 'The command succeeded only in part. Its output shows what was done and what was not.',
  },
  negative: { number: 10, meaning: 'The result of a check is negative: unhealthy, out of date, different or held.' },
  denied: { number: 11, meaning: 'Authentication failed, or access was denied.' },
  refused: { number: 12, meaning: 'zkd refused an unsafe operation. If a flag overrides this, the error names it.' },
  interrupted: { number: 130, meaning: 'zkd received SIGINT (Ctrl-C), cleaned up and exited.' },
  terminated: { number: 143, meaning: 'zkd received SIGTERM or SIGHUP, cleaned up and exited.' },
} as const satisfies Record<string, { number: number; meaning: string }>;

/** The name of an exit code; it is also the `code` of an error document. */
export type ExitCodeName = keyof typeof EXIT_CODES;

/** Returns the number of an exit code. */
export function exitNumber(name: ExitCodeName): number {
  return EXIT_CODES[name].number;
}

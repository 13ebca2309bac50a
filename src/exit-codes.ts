/**
 * The exit codes of zkd. The help, `docs/exit-codes.md` and the JSON document of an error are generated from this
 * table. Scripts rely on these numbers, so a released one never changes its meaning.
 */
export const EXIT_CODES = {
  ok: { number: 0, meaning: 'success, or nothing to do' },
  failure: { number: 1, meaning: 'unexpected failure' },
  usage: { number: 2, meaning: 'invalid flags, arguments or input file' },
  'not-found': { number: 3, meaning: 'the ensemble, member, container, znode, key or lock does not exist' },
  conflict: {
    number: 4,
    meaning: 'something already exists, has another version or is not empty, or a port or name is taken',
  },
  'engine-unavailable': {
    number: 5,
    meaning: 'no container engine, no permission to use it, or an image is not available',
  },
  'zookeeper-unavailable': { number: 6, meaning: 'no connection to ZooKeeper, or no quorum' },
  timeout: { number: 7, meaning: 'the time to wait ran out, for example for a lock' },
  lost: { number: 8, meaning: 'the lock or leadership was lost while the command ran' },
  partial: { number: 9, meaning: 'only a part was done; the details list what was done and what was not' },
  negative: { number: 10, meaning: 'the answer is "no": unhealthy, out of date, different or held' },
  denied: { number: 11, meaning: 'authentication failed, or access was denied' },
  refused: { number: 12, meaning: 'refused for safety; the details name the flag that overrides it' },
  interrupted: { number: 130, meaning: 'interrupted by SIGINT, after clean-up' },
  terminated: { number: 143, meaning: 'ended by SIGTERM or SIGHUP, after clean-up' },
} as const satisfies Record<string, { number: number; meaning: string }>;

/** The name of an exit code; it is also the `code` of an error document. */
export type ExitCodeName = keyof typeof EXIT_CODES;

/** Returns the number of an exit code. */
export function exitNumber(name: ExitCodeName): number {
  return EXIT_CODES[name].number;
}

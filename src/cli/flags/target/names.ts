/** The names of the flags that select a ZooKeeper and an engine. */

/** The flags with which zkd finds the servers by a name, so that their addresses mean nothing to the user. */
export const DISCOVERY_FLAGS: readonly string[] = ['docker', 'kube'];
/** The flags that select servers which zkd may not manage. */
export const SERVER_FLAGS: readonly string[] = [...DISCOVERY_FLAGS, 'connect'];
/** The flags that select a ZooKeeper. They exclude each other. */
export const TARGET_FLAGS: readonly string[] = [...SERVER_FLAGS, 'cluster'];
export const ENGINE_FLAGS: readonly string[] = ['docker-host', 'context'];

type FlagValues = Readonly<Record<string, unknown>>;

export const findDiscoveryFlag = (flags: FlagValues): string | undefined =>
  DISCOVERY_FLAGS.find((name) => flags[name] !== undefined);

export const usesDiscovery = (flags: FlagValues): boolean => findDiscoveryFlag(flags) !== undefined;

export const selectsServers = (flags: FlagValues): boolean => SERVER_FLAGS.some((name) => flags[name] !== undefined);

/** Returns whether a value of `--docker` is `.` or `./SERVICE`. */
export const dependsOnFolder = (docker: string | undefined): boolean => docker?.startsWith('.') === true;

/** Returns whether a command's NAME argument is an ensemble. It is not in `cluster user rm` or `lb rm`, for example. */
export const hasEnsembleArgument = (command: string): boolean => /^(?:cluster[: ][a-z-]+|doctor)$/.test(command);

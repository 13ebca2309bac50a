/** Selects the commands that a row of the table applies to. */

export interface CommandSummary {
  /** The name of the command, such as `cluster up`. */
  readonly name: string;
  /** The long names of its flags. */
  readonly flags: readonly string[];
  /** The words before `--`, if the summary is about one call. */
  readonly argv?: readonly string[];
  /** The arguments and the unknown flags among these words. */
  readonly operands?: readonly string[];
  /** The user's own command, which follows `--`. */
  readonly child?: readonly string[] | undefined;
}

export type Scope = (command: CommandSummary) => boolean;

export const isCommand =
  (...names: string[]): Scope =>
  ({ name }) =>
    names.includes(name);

export const hasFlag =
  (flag: string): Scope =>
  ({ flags }) =>
    flags.includes(flag);

/**
 * Like flock, etcdctl and docker, these commands also accept the user's command directly after their argument, without
 * `--`. `cluster exec` does not, because its argument is optional.
 */
export const acceptsBareCommand = isCommand('lock run', 'leader run', 'containers run', 'containers exec');

export const createsEnsemble = isCommand('cluster up', 'cluster run');

export const takesEnsembleSettings = isCommand('cluster up', 'cluster run', 'cluster restore');

/** In the other commands with `--force`, that flag accepts the loss of an application's data. */
export const forcesAsInDocker: Scope = ({ name, flags }) =>
  flags.includes('force') && !name.startsWith('znode ') && name !== 'cluster restore';

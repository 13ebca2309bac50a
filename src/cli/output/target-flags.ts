/**
 * The flags that select a command's target, such as its ensemble and engine. Suggested commands get the same flags, so
 * that they work on the same target. Pure.
 */
import { ACCESS_SETTINGS, type EngineSetting, type Remote } from '../../servers/remotes/index.js';
import type { Invocation } from '../input/invocation.js';
import type { Side } from '../target/side.js';
import { ENGINE_FLAGS, TARGET_FLAGS } from '../flags/target/names.js';

export const ACCESS_FLAGS: readonly string[] = ACCESS_SETTINGS.filter((name) => name !== 'kube');
export const OTHER_SIDE_FLAGS = [...TARGET_FLAGS, 'plain', ...ACCESS_FLAGS].map((name) => `to-${name}`);

/** The unparsed values of flags, keyed by the flag's name. */
export type TargetFlags = Readonly<Record<string, string | undefined>>;

export interface CommandTarget {
  /** The first word of the command. */
  readonly topic: string;
  readonly explicit: TargetFlags;
  /** The values that come from variables, from the NAME argument or from a prompt. */
  readonly implied: TargetFlags;
  /** The values that zkd would choose again without any flag or variable, such as the only ensemble. */
  readonly defaults?: TargetFlags;
  /** The remotes that the flags or variables name. */
  readonly remotes?: readonly Remote[];
  /** The name of the command, such as `cluster down`. It is set only if the command failed during a dry run. */
  readonly dryRunOf?: string;
  /** Whether a compose file selects the ZooKeeper, so that the `compose` commands need no flag for it. */
  readonly isInComposeFile?: boolean;
}

/** Returns the target flags of a command. A line of `znode shell` adds its own to those `ofShell`. */
export function readTarget(invocation: Invocation, env: NodeJS.ProcessEnv, ofShell?: CommandTarget): CommandTarget {
  const { topic, variables } = invocation;
  const collect = (valueOf: (name: string) => string | undefined): TargetFlags =>
    Object.fromEntries(
      [...ENGINE_FLAGS, ...TARGET_FLAGS, ...ACCESS_FLAGS, ...OTHER_SIDE_FLAGS, 'root', 'registry', 'super-user']
        // Remove the password that an address may contain.
        .map((name) => [name, valueOf(name)?.replace(/(\/\/[^/:@]*):[^/]*@/g, '$1@')] as const)
        .filter(([, value]) => value),
    );
  const explicit = collect((name) => invocation.explicitValueOf(name));
  const implied = collect((name) => variables.find(({ flag }) => flag === name)?.value);
  if (!ofShell) {
    const ofDocker = ENGINE_FLAGS.some((name) => name in implied) ? {} : readDockerVariables(env);
    return { topic, explicit, implied: { ...collect((name) => ofDocker[name]), ...implied } };
  }
  return { ...ofShell, explicit: { ...ofShell.explicit, ...explicit }, implied: { ...ofShell.implied, ...implied } };
}

function readDockerVariables({ DOCKER_HOST, DOCKER_CONTEXT }: NodeJS.ProcessEnv): TargetFlags {
  return DOCKER_HOST ? { 'docker-host': DOCKER_HOST } : { context: DOCKER_CONTEXT };
}

/** Returns the flags with another engine. */
export function withEngine(flags: TargetFlags, engine: EngineSetting): TargetFlags {
  return { ...flags, 'docker-host': engine['docker-host'], context: engine.context };
}

/** Returns the target with a remote on one side. The variables for that side no longer count. */
export function withRemote(target: CommandTarget, side: Side, remote: Remote): CommandTarget {
  const ignored = ['connect', ...ACCESS_FLAGS].map((name) => `${side}${name}`);
  const implied = Object.fromEntries(Object.entries(target.implied).filter(([name]) => !ignored.includes(name)));
  return {
    ...target,
    implied,
    explicit: { ...target.explicit, [`${side}cluster`]: remote.name },
    remotes: [...(target.remotes ?? []), remote],
  };
}

/** Checks which variables the flags read that no release has. Pure. */
import type { Surface } from './surface.js';

/** These variables select the connection and the output, and mean the same to every command. */
const GENERAL = /^ZKD_(AUTH_FILE|CLUSTER|CONNECT|CONTEXT|DOCKER_HOST|OUTPUT|QUIET|(SESSION_)?TIMEOUT|TLS(_\w+)?)$/;

/** Returns whether a new command may share a released flag with its variable: a general one, or its topic's root. */
function isShared(latest: Surface, command: string, flag: string, variable: string): boolean {
  if (variable === 'ZKD_ROOT')
    return latest.commands[command.replace(/ .*/, ' ls')]?.flags[flag]?.variable === variable;
  if (!GENERAL.test(variable)) return false;
  return Object.values(latest.commands).some(({ flags }) => flags[flag]?.variable === variable);
}

/** Returns what is wrong with the variable of one flag, if anything is. */
function findProblem(latest: Surface, command: string, flag: string, variable?: string): string | undefined {
  if (flag === 'dry-run') return variable === 'ZKD_DRY_RUN' ? undefined : 'must read ZKD_DRY_RUN';
  const released = latest.commands[command];
  const releasedFlag = released?.flags[flag];
  if (releasedFlag) {
    // The loss of a variable is reported by findSurfaceBreaks.
    if (variable === undefined || variable === releasedFlag.variable) return undefined;
    return `reads ${variable}, which it did not read when it was released`;
  }
  if (variable === undefined) return undefined;
  if (!released && isShared(latest, command, flag, variable)) return undefined;
  return `reads ${variable}, but new flags read no variable`;
}

/** Returns the flags that break the rule: new flags read no variable, except that `--dry-run` reads ZKD_DRY_RUN. */
export function findVariableBreaks(latest: Surface, current: Surface): readonly string[] {
  return Object.entries(current.commands).flatMap(([command, { flags }]) =>
    Object.entries(flags).flatMap(([flag, { variable }]) => {
      const problem = findProblem(latest, command, flag, variable);
      return problem === undefined ? [] : [`zkd ${command}: --${flag} ${problem}`];
    }),
  );
}

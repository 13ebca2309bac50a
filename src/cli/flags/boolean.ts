/** Parses the environment variables of boolean flags. */
import { ZkdError } from '../../errors.js';
import { parseBoolean } from '../../runtime/text/parse-boolean.js';

/** The part of a flag's definition used here. */
interface Flag {
  readonly type: string;
  readonly env?: string;
}

/**
 * Normalizes the variables of all boolean flags to `true` or `false`. Throws `usage` for any other word. This modifies
 * `env` in place, because oclif's parser reads `process.env` itself, knows fewer words, and treats every other word as
 * false.
 */
export function normalizeBooleanVariables(flags: Readonly<Record<string, Flag>>, env: NodeJS.ProcessEnv): void {
  for (const { type, env: variable } of Object.values(flags)) {
    const text = variable === undefined ? undefined : env[variable];
    // An empty variable counts as unset, as in oclif.
    if (type !== 'boolean' || variable === undefined || !text) continue;
    const value = parseBoolean(text);
    if (value === undefined)
      throw new ZkdError(
        'usage',
        `${variable}="${text}" is not valid: use 1 or 0, true or false, yes or no, on or off`,
      );
    env[variable] = String(value);
  }
}

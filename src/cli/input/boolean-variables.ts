/** Parses the environment variables of boolean flags. */
import { ZkdError } from '../../errors.js';
import { parseBoolean } from '../../runtime/text/parse-boolean.js';

/** The part of a flag's definition used here. */
interface Flag {
  readonly type: string;
  readonly env?: string;
}

/**
 * Normalizes the environment variables of all boolean flags to `true` or `false`. Throws `usage` for a value that is
 * not a boolean word. This modifies `env` in place, because oclif's parser reads `process.env` itself. That parser
 * recognizes fewer words than zkd, and treats all other words as false.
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

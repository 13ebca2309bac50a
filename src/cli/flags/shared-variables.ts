/**
 * Finds the environment variables that affect what a command writes and that the commands of several topics read. The
 * user may have set such a variable for another command, so zkd reports when it uses one. Pure.
 */
import { SHARED_VARIABLES, topicVariableOf } from './topic-variables.js';

/** The variables that several topics read, but that have no topic-specific form such as `ZKD_LOCK_MODE`. */
export const SHARED_WITHOUT_TOPIC: readonly string[] = [
  ...['ZKD_CPUS', 'ZKD_MEMORY', 'ZKD_NETWORK', 'ZKD_PUBLISH', 'ZKD_RECURSIVE', 'ZKD_RESTART', 'ZKD_SERVICE'],
  ...['ZKD_USER', 'ZKD_VERSION'],
];
/** The variables that only affect how long a command waits, or what it verifies. */
const WITHOUT_EFFECT_ON_DATA = ['ZKD_CHECK', 'ZKD_WAIT'];

export interface SharedVariable {
  readonly name: string;
  readonly value: string;
  readonly flag: string;
}

interface Parsed {
  readonly args: Readonly<Record<string, unknown>>;
  readonly flags: Readonly<Record<string, unknown>>;
  readonly raw: readonly { readonly type: string; readonly flag?: string }[];
}

export function findSharedVariables(
  definitions: Readonly<Record<string, { readonly env?: string | undefined }>>,
  { args, flags, raw }: Parsed,
  env: Readonly<Record<string, string | undefined>>,
): SharedVariable[] {
  // Data that is passed as an argument overrides the variable of --file.
  const hasData = args['data'] !== undefined || args['value'] !== undefined;
  return Object.entries(definitions).flatMap(([flag, { env: name = '' }]) => {
    const value = env[name];
    const isShared = SHARED_VARIABLES.includes(name) || SHARED_WITHOUT_TOPIC.includes(name);
    if (!value || !isShared || WITHOUT_EFFECT_ON_DATA.includes(name)) return [];
    const isOverridden = raw.some((token) => token.flag === flag) || (flag === 'file' && hasData);
    return isOverridden || flags[flag] === false ? [] : [{ name, value, flag }];
  });
}

export function describeSharedVariable({ name, value, flag }: SharedVariable, topic: string): string {
  const topicVariable = topicVariableOf(name, topic);
  const remedy = topicVariable === name ? '' : ` To affect only ${topic} commands, set ${topicVariable} instead.`;
  return `Using --${flag} from ${name}=${value}, which other commands read too.${remedy}`;
}

/**
 * Finds the environment variables that affect what a command writes and that the commands of several topics read. The
 * user may have set such a variable for another command, so zkd reports when it uses one. Pure.
 */
import type { UsedVariable } from './invocation.js';
import { SHARED_VARIABLES, topicVariableOf } from './topic-variables.js';

/** The variables that several topics read, but that have no topic-specific form such as `ZKD_LOCK_MODE`. */
export const SHARED_WITHOUT_TOPIC: readonly string[] = [
  ...['ZKD_CPUS', 'ZKD_MEMORY', 'ZKD_NETWORK', 'ZKD_PUBLISH', 'ZKD_RECURSIVE', 'ZKD_RESTART', 'ZKD_SERVICE'],
  ...['ZKD_USER', 'ZKD_VERSION'],
];
/** The variables that only affect how long a command waits, or what it verifies. */
const WITHOUT_EFFECT_ON_DATA = ['ZKD_CHECK', 'ZKD_WAIT'];

interface Parsed {
  readonly args: Readonly<Record<string, unknown>>;
  readonly flags: Readonly<Record<string, unknown>>;
}

export function findSharedVariables(variables: readonly UsedVariable[], { args, flags }: Parsed): UsedVariable[] {
  // Data that is passed as an argument overrides the variable of --file.
  const hasData = args['data'] !== undefined || args['value'] !== undefined;
  return variables.filter(({ name, flag }) => {
    const isShared = SHARED_VARIABLES.includes(name) || SHARED_WITHOUT_TOPIC.includes(name);
    if (!isShared || WITHOUT_EFFECT_ON_DATA.includes(name)) return false;
    const isOverridden = flag === 'file' && hasData;
    return !isOverridden && flags[flag] !== false;
  });
}

export function describeSharedVariable({ name, value, flag }: UsedVariable, topic: string): string {
  const topicVariable = topicVariableOf(name, topic);
  const remedy = topicVariable === name ? '' : ` To affect only ${topic} commands, set ${topicVariable} instead.`;
  return `Using --${flag} from ${name}=${value}, which other commands read too.${remedy}`;
}

/**
 * Some variables have a different meaning in each topic: `ZKD_MODE` can be `read`, `tcp` or `0640`, and a
 * `ZKD_EPHEMERAL` that was set for an ensemble would make `znode create` wait until Ctrl-C. So each topic has a
 * variable of its own, such as `ZKD_LOCK_MODE`, which overrides the short one.
 */
import { parseBoolean } from '../../runtime/text/parse-boolean.js';

/** The part of a flag's definition used here. */
interface Flag {
  readonly type?: string;
  readonly env?: string;
  readonly options?: readonly string[];
}

export const SHARED_VARIABLES: readonly string[] = [
  ...['ZKD_CHECK', 'ZKD_CONTAINER', 'ZKD_EPHEMERAL', 'ZKD_FILE', 'ZKD_FORMAT', 'ZKD_IMAGE', 'ZKD_MODE', 'ZKD_NAME'],
  ...['ZKD_OWNER', 'ZKD_ROOT', 'ZKD_WAIT'],
];

/** The words that `--mode` accepts for balancers, locks and imports. Any other word is rejected as a mistake. */
const MODES = ['http', 'tcp', 'read', 'write', 'create', 'overwrite', 'mirror'];
const isFileMode = (text: string): boolean => /^[0-7]{3,4}$/.test(text);
const isDuration = (text: string): boolean => /^\d[\d.]*\s*[a-z]/.test(text);
/** The formats of all commands. */
const FORMATS = ['shell', 'dotenv', 'json', 'github', 'yaml', 'properties'];

/** Whether a variable's value looks as if it was set for another command's flag, rather than for this flag. */
function isForOtherCommand({ type, env, options }: Flag, topic: string, value: string): boolean {
  const isYesOrNo = parseBoolean(value) !== undefined;
  switch (env) {
    case 'ZKD_WAIT':
      return type === 'boolean' && !isYesOrNo && isDuration(value);
    case 'ZKD_MODE':
      if (!options) return MODES.includes(value);
      return !options.includes(value) && (MODES.includes(value) || isFileMode(value));
    case 'ZKD_FORMAT':
      return options !== undefined && !options.includes(value) && FORMATS.includes(value);
    case 'ZKD_CHECK':
    case 'ZKD_CONTAINER':
      // One command takes yes or no, and another takes a shell command or a name. A boolean flag does not ignore a
      // single word, because it may be a misspelling of yes or no.
      return type === 'boolean' ? !isYesOrNo && !/^[a-z]+$/i.test(value) : isYesOrNo;
    case 'ZKD_ROOT':
      // `/docker` is the registry's default root and `/config` is the configuration's. Neither suits the other topic.
      return value === (topic === 'config' ? '/docker' : '/config');
    case 'ZKD_OWNER':
      // The owner is a session id for `znode` commands, and a file's user for the others.
      return topic === 'znode' ? !/^(0x)?[0-9a-f]+$/i.test(value) : /^0x/i.test(value);
    case 'ZKD_IMAGE':
      return (topic === 'lb' ? /zookeeper/ : /haproxy/).test(value);
    case 'ZKD_VERSION':
      // CI jobs pin the release of a tool this way. The version of a znode has no dots.
      return value.includes('.');
    default:
      return false;
  }
}

/**
 * Removes trailing carriage returns from `ZKD_*` variables. They appear if the variables come from a file with Windows
 * line endings. Modifies `env` in place, because oclif's parser reads `process.env` itself.
 */
export function removeCarriageReturns(env: NodeJS.ProcessEnv): void {
  for (const [name, value] of Object.entries(env))
    if (name.startsWith('ZKD_') && value?.endsWith('\r') === true) env[name] = value.slice(0, -1);
}

/** Returns the topic-specific name of a variable if it has one, otherwise the name itself. Help shows this name. */
export function topicVariableOf(variable: string, topic: string): string {
  return SHARED_VARIABLES.includes(variable) ? variable.replace('ZKD_', `ZKD_${topic.toUpperCase()}_`) : variable;
}

/** Returns the flag definitions with the variables that apply to this topic. Pure. */
export function withTopicVariables<Flags extends Readonly<Record<string, Flag>>>(
  flags: Flags,
  topic: string,
  env: Readonly<Record<string, string | undefined>>,
): Flags {
  const variableOf = (flag: Flag): string | undefined => {
    const shortName = flag.env;
    if (shortName === undefined) return undefined;
    // A balancer reads the same registry as the `containers` commands.
    const topics = topic === 'lb' && shortName === 'ZKD_ROOT' ? [topic, 'containers'] : [topic];
    const topicVariable = topics
      .map((name) => topicVariableOf(shortName, name))
      .find((name) => name !== shortName && env[name]);
    if (topicVariable !== undefined) return topicVariable;
    return isForOtherCommand(flag, topic, env[shortName] ?? '') ? undefined : shortName;
  };
  return Object.fromEntries(
    Object.entries(flags).map(([name, flag]) => {
      const variable = variableOf(flag);
      return [name, variable === flag.env ? flag : { ...flag, env: variable }];
    }),
  ) as Flags;
}

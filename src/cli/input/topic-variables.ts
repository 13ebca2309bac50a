/** The flags that have two variables. The one that belongs to the topic overrides the one that the flag declares. */

/** The part of a flag's definition used here. */
interface Flag {
  readonly env?: string;
}

interface TopicVariable {
  readonly topic: string;
  readonly name: string;
  readonly overrides: string;
}

export const TOPIC_VARIABLES: readonly TopicVariable[] = [
  { topic: 'cluster', name: 'ZKD_CLUSTER_IMAGE', overrides: 'ZKD_IMAGE' },
  // Deliveries, templates and balancers read the same registry as the `containers` commands.
  { topic: 'config', name: 'ZKD_REGISTRY', overrides: 'ZKD_CONTAINERS_ROOT' },
  { topic: 'lb', name: 'ZKD_LB_ROOT', overrides: 'ZKD_CONTAINERS_ROOT' },
];

/** Returns the flag definitions with the variables of this topic that are set. Pure. */
export function withTopicVariables<Flags extends Readonly<Record<string, Flag>>>(
  flags: Flags,
  topic: string,
  env: Readonly<Record<string, string | undefined>>,
): Flags {
  const setVariables = TOPIC_VARIABLES.filter((variable) => variable.topic === topic && env[variable.name]);
  const adapt = (flag: Flag): Flag => {
    const variable = setVariables.find(({ overrides }) => overrides === flag.env);
    return variable ? { ...flag, env: variable.name } : flag;
  };
  return Object.fromEntries(Object.entries(flags).map(([name, flag]) => [name, adapt(flag)])) as Flags;
}

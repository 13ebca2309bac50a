/** The context and namespace in which kubectl runs. Pure. */
import { cmd, type Advice } from '../../runtime/text/suggestion.js';

export interface KubeScope {
  /** Undefined selects the current context. In a pod with a service account, that has no name. */
  readonly context: string | undefined;
  readonly namespace: string;
}

/** Returns the options that select the scope. With "=", no value can be taken for another option. */
export function scopeOptions({ context, namespace }: KubeScope): string[] {
  const contextOptions = context === undefined ? [] : [`--context=${context}`];
  return [...contextOptions, `--namespace=${namespace}`];
}

export const describeContext = ({ context }: Pick<KubeScope, 'context'>): string =>
  context === undefined ? 'the current context' : `context "${context}"`;

/** Returns a kubectl command for the user, which works whatever the current context is. */
export const suggestKubectl = (scope: KubeScope, args: readonly string[]): Advice =>
  cmd`kubectl ${scopeOptions(scope)} ${args}`;

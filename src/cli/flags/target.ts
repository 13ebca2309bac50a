/** The flags that say where a command works. Commands that it suggests have to work in the same place. Pure. */

export const ENGINE_FLAGS = ['docker-host', 'context'];
export const ENSEMBLE_FLAGS = ['connect', 'cluster'];
export const ACCESS_FLAGS = ['auth-file', 'tls-ca', 'tls-cert', 'tls-key', 'tls-passphrase-file', 'tls-server-name'];
export const OTHER_SIDE_FLAGS = ['to-connect', 'to-cluster', 'to-plain', ...ACCESS_FLAGS.map((name) => `to-${name}`)];

/** Values as they were given, by the name of the flag. */
export type TargetFlags = Readonly<Record<string, string | undefined>>;

export interface CommandTarget {
  /** The first word of the command. */
  readonly topic: string;
  readonly explicit: TargetFlags;
  /** From variables, or chosen by zkd. */
  readonly implied: TargetFlags;
  /** After a dry run has failed: the words of the command, such as `cluster down`. */
  readonly dryRunOf?: string;
}

export function readTarget(
  topic: string,
  tokens: readonly { readonly flag?: string; readonly input: string }[],
  definitions: Readonly<Record<string, { readonly env?: string | undefined } | undefined>>,
  env: Readonly<Record<string, string | undefined>>,
): CommandTarget {
  const collect = (valueOf: (name: string) => string | undefined): TargetFlags =>
    Object.fromEntries(
      [...ENGINE_FLAGS, ...ENSEMBLE_FLAGS, ...ACCESS_FLAGS, ...OTHER_SIDE_FLAGS, 'root', 'super-user']
        // An address may have a password in it.
        .map((name) => [name, valueOf(name)?.replace(/(\/\/[^/:@]*):[^/]*@/g, '$1@')] as const)
        .filter(([, value]) => value),
    );
  return {
    topic,
    explicit: collect((name) => tokens.findLast(({ flag }) => flag === name)?.input),
    implied: collect((name) => env[definitions[name]?.env ?? '']),
  };
}

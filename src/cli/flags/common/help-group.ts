/** Decides where the help shows a flag. */

/** The `helpGroup` of flags that few users need. The help counts them, and only `--help-all` lists them. */
export const ADVANCED_GROUP = 'ADVANCED';

/** Marks these flags as advanced. */
export function advanced<Flags extends Readonly<Record<string, object>>>(flags: Flags): Flags {
  const entries = Object.entries(flags).map(([name, flag]) => [name, { ...flag, helpGroup: ADVANCED_GROUP }]);
  return Object.fromEntries(entries) as Flags;
}

/** Makes the help of a command describe a flag that it would otherwise leave to `zkd help connection`. */
export const asOwnFlag = <Flag extends object>(flag: Flag): Flag => ({ ...flag, helpGroup: undefined });

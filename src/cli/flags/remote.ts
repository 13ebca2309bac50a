/** Replaces the name of a remote in a command's flags with the values of the flags that the remote stands for. */
import { ZkdError } from '../../errors.js';
import { ACCESS_SETTINGS, findRemote, type AccessSettings, type Remote } from '../../remotes/index.js';
import { parseConnectString } from '../../zookeeper/index.js';

/** The remotes of a command's two sides. These are not flags, but are added to the parsed flags. */
export interface RemoteFlagValues {
  readonly remote?: Remote | undefined;
  readonly 'to-remote'?: Remote | undefined;
}

/** The prefix of the flags of one side. */
export type Side = '' | 'to-';

interface SideInput {
  readonly side: Side;
  readonly flags: Readonly<Record<string, unknown>>;
  /** The NAME argument of a `cluster` command. */
  readonly argument: string | undefined;
  readonly isExplicit: (flag: string) => boolean;
  readonly env: NodeJS.ProcessEnv;
}

interface SelectedRemote {
  readonly remote: Remote;
  /** Whether the name is on the command line, rather than in a variable. */
  readonly isExplicit: boolean;
  /** The values that replace those of the parsed flags. */
  readonly flags: Readonly<Record<string, unknown>>;
}

/** Returns the remote that one side of a command selects, or undefined if it selects an ensemble or addresses. */
export function selectRemote(input: SideInput): SelectedRemote | undefined {
  const { side, flags, argument, env } = input;
  const clusterFlag = `${side}cluster`;
  const name = argument ?? flags[clusterFlag];
  if (typeof name !== 'string' || input.isExplicit(`${side}connect`)) return undefined;
  // The command itself rejects an argument and a flag that differ.
  if (input.isExplicit(clusterFlag) && flags[clusterFlag] !== name) return undefined;
  const remote = findRemote(name, env);
  if (!remote) return undefined;
  const isExplicit = argument !== undefined || input.isExplicit(clusterFlag);
  if (!isExplicit) rejectConnectVariable(remote, input);
  const access = accessOf(remote, input);
  const usesTls = access['tls-ca'] !== undefined;
  const values = { ...access, connect: parseConnectString(remote.connect), cluster: undefined, remote };
  const prefixed = Object.fromEntries(Object.entries(values).map(([flag, value]) => [`${side}${flag}`, value]));
  // Without `to-plain`, the second side would use the TLS files of the first.
  return { remote, isExplicit, flags: { ...prefixed, ...(side === 'to-' && { 'to-plain': !usesTls }) } };
}

/** Returns the remote's settings. Flags on the command line override them, and variables are ignored. */
function accessOf({ access }: Remote, { side, flags, isExplicit }: SideInput): AccessSettings {
  const hasOwnTunnel = isExplicit(`${side}via`) || isExplicit(`${side}via-command`);
  const valueOf = (setting: keyof AccessSettings): unknown => {
    if (isExplicit(`${side}${setting}`)) return flags[`${side}${setting}`];
    return hasOwnTunnel && setting.startsWith('via') ? undefined : access[setting];
  };
  return Object.fromEntries(ACCESS_SETTINGS.map((setting) => [setting, valueOf(setting)]));
}

/** Rejects the variable with a connection string, which would otherwise win over the variable with the name. */
function rejectConnectVariable({ name }: Remote, { side, env }: SideInput): void {
  const prefix = side === '' ? 'ZKD_' : 'ZKD_TO_';
  if (!env[`${prefix}CONNECT`]) return;
  throw new ZkdError('usage', `${prefix}CLUSTER is the remote "${name}", but ${prefix}CONNECT is set, too`, {
    suggestions: [
      `To work on "${name}", run: unset ${prefix}CONNECT`,
      `To work on the servers in ${prefix}CONNECT, run: unset ${prefix}CLUSTER`,
    ],
    details: { remote: name },
  });
}

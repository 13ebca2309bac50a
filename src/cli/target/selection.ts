/**
 * Reads what the flags, the variables and the remotes select for one side of a command, and applies their precedence.
 * test/commands/target-precedence.test.ts shows the rules as a table. Nothing here needs the engine.
 */
import { ZkdError } from '../../errors.js';
import { ACCESS_SETTINGS, findRemote, type AccessSettings, type Remote } from '../../servers/remotes/index.js';
import { parseConnectString, type ConnectTarget } from '../../zookeeper/index.js';
import { clientConfigSource } from './client-config.js';
import { mayUseTls, type CredentialSource, type TlsSelection } from './credentials.js';
import { FIRST_SIDE, variableOf, type Side } from './side.js';
import { selectsServers, SERVER_FLAGS, TARGET_FLAGS } from '../flags/target/names.js';

/** The parsed command line, and what the command can do with a target. */
export interface SelectionInput {
  /** The parsed flags. */
  readonly flags: Readonly<Record<string, unknown>>;
  /** The NAME argument of a `cluster` command. */
  readonly argument?: string;
  readonly isExplicit: (flag: string) => boolean;
  /** Whether the command works on any ZooKeeper, and not only on the ensembles that zkd manages. */
  readonly acceptsAddresses: boolean;
  /** Whether the command has flags for a login. The others prefer to work on a managed ensemble by its name. */
  readonly logsIn: boolean;
  readonly env: NodeJS.ProcessEnv;
}

export interface Selection extends Pick<SelectionInput, 'argument' | 'logsIn'> {
  readonly side: Side;
  /** Returns whether a flag of this side, named without its prefix, is on the command line. */
  readonly isExplicit: (flag: string) => boolean;
  /** The value of `--cluster` or its variable. */
  readonly cluster: string | undefined;
  /** The connection string that applies, which may be that of the remote. */
  readonly connect: ConnectTarget | undefined;
  /** The value of `--docker`, which may be that of the remote. */
  readonly docker: string | undefined;
  /** The chroot of the connection string, or the value of `--chroot`. */
  readonly chroot: string | null;
  readonly remote: Remote | undefined;
  readonly access: AccessSettings;
  readonly credentials: CredentialSource;
  readonly tls: TlsSelection | undefined;
}

/** The parsed flags of one side, without their prefix. */
interface SideFlags extends Pick<Selection, 'side' | 'isExplicit' | 'cluster' | 'docker' | 'access'> {
  /** It is not parsed yet, because an invalid variable does not matter if it is overridden. */
  readonly connect: string | undefined;
  readonly isPlain: boolean;
}

/** Returns the selection of one side. For the second side, pass the selection of the `first`. */
export function readSelection(side: Side, input: SelectionInput, first?: Selection): Selection {
  const { argument, acceptsAddresses, logsIn, env } = input;
  const flags = readSideFlags(side, input);
  const { isExplicit, cluster, docker } = flags;
  const common = { side, argument, logsIn, isExplicit, cluster, docker };
  const remote = acceptsAddresses ? findSelectedRemote(flags, input) : undefined;
  if (remote) {
    const access = overrideSettings(remote, flags);
    const readConfig = clientConfigSource(access['client-config']);
    const credentials = logsIn ? { ...loginOf(access), usesTicket: remote.usesTicket, readConfig } : {};
    const tls = mayUseTls(access) ? { side, files: access, readConfig } : undefined;
    const connect = remote.connect === undefined ? undefined : parseConnectString(remote.connect);
    const chroot = chrootOf(connect, access);
    return { ...common, remote, connect, docker: remote.docker?.name, chroot, access, credentials, tls };
  }
  // A name, --docker or --kube on the command line overrides ZKD_CONNECT. If both come from variables, the connection
  // string wins, because it also works without an engine.
  const isTargetExplicit = argument !== undefined || TARGET_FLAGS.some(isExplicit);
  const connect = isTargetExplicit && !isExplicit('connect') ? undefined : parseConnect(flags);
  const { access } = flags;
  const readConfig = clientConfigSource(access['client-config']);
  const variable = side === FIRST_SIDE ? 'ZKD_AUTH' : undefined;
  // A command without flags for a login takes it from the variables if it takes the servers from there.
  const ofVariables = connect && !isExplicit('connect') ? { file: env['ZKD_AUTH_FILE'] || undefined, variable } : {};
  const credentials = { ...(logsIn ? { ...loginOf(access), variable } : ofVariables), readConfig };
  const ownTls = mayUseTls(access)
    ? { side, files: access, readConfig, passphraseVariable: variableOf(side, 'tls-passphrase') }
    : undefined;
  // Addresses on the second side share the TLS files of the first. The keys of a remote go to no other servers.
  const sharesTls = selectsServers({ ...access, connect, docker }) && !flags.isPlain && !first?.remote;
  const tls = ownTls ?? (sharesTls ? first?.tls : undefined);
  return { ...common, remote: undefined, connect, chroot: chrootOf(connect, access), access, credentials, tls };
}

/** Returns whether the servers are selected in another way than as a managed ensemble. */
export function isExternal({ remote, connect, docker, access }: Selection): boolean {
  return remote !== undefined || selectsServers({ ...access, connect, docker });
}

/** Returns the connection string if it comes from the variable. */
export function connectOfVariable({ remote, connect, isExplicit }: Selection): ConnectTarget | undefined {
  return remote || isExplicit('connect') ? undefined : connect;
}

/** Returns whether a flag on the command line says how to reach the servers, such as `--via` or `--tls-ca`. */
export const hasAccessFlags = ({ isExplicit }: Selection): boolean => ACCESS_SETTINGS.some(isExplicit);

/** Returns the selection as if the command line had `--cluster` in place of `--docker`. */
export function withClusterFlag(selection: Selection, cluster: string): Selection {
  const { side, tls } = selection;
  const isExplicit = (flag: string): boolean => flag === 'cluster' || (flag !== 'docker' && selection.isExplicit(flag));
  return { ...selection, cluster, docker: undefined, isExplicit, tls: tls?.side === side ? tls : undefined };
}

function loginOf(access: AccessSettings): CredentialSource {
  return { file: access['auth-file'], serverPrincipal: access['server-principal'] };
}

function parseConnect({ side, connect, isExplicit }: SideFlags): ConnectTarget | undefined {
  if (connect === undefined) return undefined;
  try {
    return parseConnectString(connect);
  } catch (error) {
    if (isExplicit('connect') || !(error instanceof ZkdError)) throw error;
    throw error.with({ message: `${error.message} (--${side}connect is set by ${variableOf(side, 'connect')})` });
  }
}

function chrootOf(connect: ConnectTarget | undefined, { chroot = '/' }: AccessSettings): string | null {
  if (connect) return connect.chroot;
  return chroot === '/' ? null : chroot;
}

function readSideFlags(side: Side, { flags, isExplicit }: SelectionInput): SideFlags {
  return {
    side,
    isExplicit: (flag) => isExplicit(`${side}${flag}`),
    cluster: flags[`${side}cluster`] as string | undefined,
    connect: flags[`${side}connect`] as string | undefined,
    docker: flags[`${side}docker`] as string | undefined,
    access: Object.fromEntries(ACCESS_SETTINGS.map((setting) => [setting, flags[`${side}${setting}`]])),
    isPlain: flags[`${side}plain`] === true,
  };
}

/** Returns the remote that a side selects, or undefined if it selects an ensemble or addresses. */
function findSelectedRemote(
  { side, cluster, isExplicit }: SideFlags,
  { argument, env }: SelectionInput,
): Remote | undefined {
  const name = argument ?? cluster;
  if (name === undefined || SERVER_FLAGS.some(isExplicit)) return undefined;
  // An argument and a flag that differ are rejected later.
  if (isExplicit('cluster') && cluster !== name) return undefined;
  // A damaged remotes file must fail here even for the name of an ensemble, because a remote could have that name.
  const remote = findRemote(name, env);
  const isFromVariable = argument === undefined && !isExplicit('cluster');
  if (remote && isFromVariable) rejectConnectVariable(remote, side, env);
  return remote;
}

/** Rejects the variable with a connection string, which would otherwise win over the variable with the name. */
function rejectConnectVariable({ name }: Remote, side: Side, env: NodeJS.ProcessEnv): void {
  const connectVariable = variableOf(side, 'connect');
  const clusterVariable = variableOf(side, 'cluster');
  if (!env[connectVariable]) return;
  throw new ZkdError('usage', `${clusterVariable} is the remote "${name}", but ${connectVariable} is set, too`, {
    suggestions: [
      `To work on "${name}", run: unset ${connectVariable}`,
      `To work on the servers in ${connectVariable}, run: unset ${clusterVariable}`,
    ],
    details: { remote: name },
  });
}

/** Returns the remote's settings. Flags on the command line override them, and variables are ignored. */
function overrideSettings(remote: Remote, { access, isExplicit }: SideFlags): AccessSettings {
  const hasOwnTunnel = isExplicit('via') || isExplicit('via-command');
  const valueOf = (setting: keyof AccessSettings): string | undefined => {
    if (isExplicit(setting)) return access[setting];
    return hasOwnTunnel && setting.startsWith('via') ? undefined : remote.access[setting];
  };
  return Object.fromEntries(ACCESS_SETTINGS.map((setting) => [setting, valueOf(setting)]));
}

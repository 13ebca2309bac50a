import { stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import { string as stringArg } from '@oclif/core/args';
import { boolean, string } from '@oclif/core/flags';
import { ZkdCommand } from '../../cli/base/base-command.js';
import { queryOptionalEngine } from '../../cli/target/ensemble-variables.js';
import { dryRunFlag, ignoredYesFlag } from '../../cli/flags/common/confirm.js';
import { engineChoice, engineFlags, type EngineFlagValues } from '../../cli/flags/target/engine.js';
import { externalServerFlags } from '../../cli/flags/target/external-servers.js';
import { kubeFlags } from '../../cli/flags/target/kube.js';
import { clientConfigFlag, serverPrincipalFlag } from '../../cli/flags/target/login.js';
import { dependsOnFolder } from '../../cli/flags/target/names.js';
import { tlsFlags } from '../../cli/flags/target/tls.js';
import { withImplied } from '../../cli/output/suggestion.js';
import { checkRemoteFiles } from '../../cli/target/check-remote-files.js';
import { parseKubeRequest } from '../../cli/target/kube.js';
import { checkExecVia, parseRoute, rejectOtherRoutes } from '../../cli/target/route.js';
import { FIRST_SIDE } from '../../cli/target/side.js';
import { describeServers, remoteDocument, type RemoteDocument } from '../../cli/render/target/remotes.js';
import { listClusterNames, parseClusterName } from '../../cluster/index.js';
import { messageOf, ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { loadKubectl } from '../../servers/kubernetes/index.js';
import {
  ACCESS_SETTINGS,
  FILE_SETTINGS,
  findRemote,
  isStoredAsProtected,
  loadRemoteChanges,
  remoteFiles,
  type AccessSettings,
  type Remote,
} from '../../servers/remotes/index.js';
import { logIgnoredError } from '../../runtime/ignore-error.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { formatConnectString, parseConnectString } from '../../zookeeper/index.js';
import { advanced, asOwnFlag } from '../../cli/flags/common/help-group.js';
import { withoutVariables } from '../../cli/flags/common/without-variable.js';

interface AddResult {
  readonly remote: RemoteDocument;
  readonly changed: boolean;
  readonly dryRun: boolean;
}

const { kube: _, ...kubeDetailFlags } = kubeFlags;

const remoteTlsFlags = withoutVariables({
  ...tlsFlags,
  // The shared summary names a variable as the default, but a remote ignores it.
  'tls-passphrase-file': {
    ...tlsFlags['tls-passphrase-file'],
    summary: 'File with the passphrase of an encrypted key or store.',
  },
});

/** Returns the absolute path of a file that later commands can read again, unlike a pipe. */
async function resolveFile(flag: string, path: string): Promise<string> {
  const file = await stat(path).catch((error: unknown) => {
    throw new ZkdError('usage', `Cannot read the file of --${flag}: ${messageOf(error)}`, { cause: error });
  });
  const absolutePath = resolve(path);
  if (file.isFile() && !/^\/(dev\/(fd\/|stdin)|proc\/)/.test(absolutePath)) return absolutePath;
  throw new ZkdError('usage', `--${flag} requires a regular file, because a remote stores only its path`);
}

type ServerFlags = AccessSettings & { readonly connect?: string; readonly docker?: string };

function checkServers(flags: ServerFlags): void {
  const { connect, docker, kube } = flags;
  if (docker !== undefined) return rejectOtherRoutes(flags, FIRST_SIDE, 'docker');
  if (connect && kube !== undefined) throw new ZkdError('usage', '--kube cannot be used with --connect');
  if (connect) checkExecVia(flags, parseConnectString(connect));
  if (connect || kube !== undefined) return;
  throw new ZkdError('usage', 'No servers were specified: use --connect, --docker or --kube', {
    suggestions: ['--connect HOST:PORT', '--docker PROJECT', '--kube NAMESPACE/NAME'],
  });
}

/** Returns the settings to store. Rejects with `usage` if a later command could not use them. */
async function readAccessSettings(flags: ServerFlags): Promise<AccessSettings> {
  const access: Record<string, string> = {};
  for (const setting of ACCESS_SETTINGS) {
    const value = flags[setting];
    if (value === undefined) continue;
    const isFile = FILE_SETTINGS.some((name) => name === setting);
    access[setting] = isFile ? await resolveFile(setting, value) : value;
  }
  parseRoute(flags, FIRST_SIDE);
  parseKubeRequest(flags.docker === undefined ? flags : { ...flags, chroot: undefined }, FIRST_SIDE, false);
  for (const flag of ['via-command', 'exec-via'] as const) {
    if (!/^\s*["']?\.\.?\//.test(flags[flag] ?? '')) continue;
    throw new ZkdError('usage', `The program of --${flag} depends on the working directory: use its absolute path`);
  }
  return access;
}

/** Returns the flags that the stored remote has, and its replacement lacks. */
function findDroppedFlags({ name, access, usesTicket }: Remote, env: NodeJS.ProcessEnv): string[] {
  try {
    const stored = findRemote(name, env);
    if (!stored) return [];
    const settings = ACCESS_SETTINGS.filter((setting) => stored.access[setting] && !access[setting]);
    const ticket = stored.usesTicket && !usesTicket ? ['kerberos'] : [];
    return [...ticket, ...settings].map((setting) => `--${setting}`);
  } catch (error) {
    logIgnoredError('A damaged entry can be replaced', error);
    return [];
  }
}

export default class RemoteAdd extends ZkdCommand<AddResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'conflict', 'refused'];
  static override changes = true;
  static override summary = 'Save the addresses and credentials of any ZooKeeper under a name.';
  static override description = `Afterwards, --cluster NAME works wherever --connect does. With --docker, the remote also stores the current engine. This command contacts no server.
A remote stores the paths of credential files, never their contents. It ignores credentials in environment variables.`;
  static override examples = [
    {
      description: 'Save a staging ensemble',
      command: '<%= config.bin %> remote add staging --connect zk.staging:2181/app',
    },
    {
      description: 'Save a compose project, with its engine',
      command: '<%= config.bin %> remote add shop --docker shop',
    },
    {
      description: 'Save a ZooKeeper on Kubernetes, with a context of kubectl',
      command: '<%= config.bin %> remote add kafka --kube kafka/zookeeper --kube-context eu-1',
    },
    {
      description: 'Reach production through a jump host, and confirm every change',
      command: '<%= config.bin %> remote add prod --connect zk1:2181,zk2:2181 --via ssh://bastion --protect',
    },
  ];
  static override args = {
    name: stringArg({ description: 'Name of the remote.', required: true, ignoreStdin: true }),
  };
  static override flags = {
    connect: { ...asOwnFlag(externalServerFlags.connect), env: undefined, summary: 'Addresses of the servers.' },
    docker: asOwnFlag(externalServerFlags.docker),
    kube: { ...asOwnFlag(kubeFlags.kube), summary: 'StatefulSet or Service on Kubernetes, instead of --connect.' },
    protect: boolean({
      allowNo: true,
      summary: 'Require a confirmation for every change. --replace keeps this unless you pass --no-protect.',
    }),
    via: { ...asOwnFlag(externalServerFlags.via), summary: 'Connect through this SSH jump host.' },
    'exec-via': asOwnFlag(externalServerFlags['exec-via']),
    'auth-file': string({ helpValue: 'FILE', summary: 'JAAS file, keytab, or other file with credentials.' }),
    kerberos: boolean({ summary: 'Log in with the ticket of kinit.', exclusive: ['auth-file'] }),
    replace: boolean({ summary: 'Replace the settings of an existing remote.' }),
    ...advanced({
      'via-command': externalServerFlags['via-command'],
      'server-config': externalServerFlags['server-config'],
      ...kubeDetailFlags,
      ...clientConfigFlag,
      ...serverPrincipalFlag,
      ...remoteTlsFlags,
      ...dryRunFlag,
      ...ignoredYesFlag,
    }),
    ...engineFlags,
  };

  async run(): Promise<AddResult> {
    const { args, flags } = await this.parse(RemoteAdd);
    const name = parseClusterName(args.name, 'Remote name');
    checkServers(flags);
    const settings = await readAccessSettings(flags);
    await checkRemoteFiles(settings, flags.kerberos, (text) => this.output.printWarning(text));
    const access = await this.#withContext(settings);
    // oclif leaves an absent boolean flag undefined, although its type says otherwise.
    const protect = flags.protect as boolean | undefined;
    const isProtected = protect ?? (flags.replace ? isStoredAsProtected(name, this.context.env) : false);
    const connect = flags.connect && formatConnectString(parseConnectString(flags.connect));
    const docker = await this.#readContainers(flags);
    const remote: Remote = {
      name,
      connect,
      ...(docker && { docker }),
      access,
      ...(flags.kerberos && { usesTicket: true }),
      isProtected,
    };
    await this.#rejectEnsembleName(name, flags);
    const { planAddition } = await loadRemoteChanges();
    const files = remoteFiles(this.context.env);
    const droppedFlags = findDroppedFlags(remote, this.context.env);
    const action = await this.execute(planAddition({ files, remote, replace: flags.replace }));
    const changed = action !== 'unchanged';
    const outcome = changed ? `${this.isDryRun ? 'would be' : 'was'} ${action}` : 'already has these settings';
    this.output.print(
      `Remote "${name}" ${outcome}: ${describeServers(remoteDocument(remote))}${remote.isProtected ? ', protected' : ''}`,
    );
    this.#warnAboutDroppedFlags(droppedFlags);
    this.#warnAboutIgnoredCredentials(remote);
    // The name stands for the flags of this command, so the suggested command must not repeat them.
    this.output.suggestions.target = { topic: 'remote', explicit: {}, implied: {} };
    if (!this.isDryRun) this.output.suggestNext(cmd`zkd znode ls / --cluster ${name}`);
    return { remote: remoteDocument(remote), changed, dryRun: this.isDryRun };
  }

  /** Returns what `--docker` selects in a form that depends on no folder, variable or current context. */
  async #readContainers(flags: ServerFlags & EngineFlagValues): Promise<Remote['docker']> {
    if (flags.docker === undefined) return undefined;
    const { cluster } = this.targets.selection;
    if (cluster !== undefined)
      throw new ZkdError('usage', `"${flags.docker}" is a member of ensemble "${cluster}", which needs no remote`);
    const { endpoint } = await this.engine();
    const route = dependsOnFolder(flags.docker) ? (await this.targets.first()).route : undefined;
    const name = route?.kind === 'docker' ? route.found.name : flags.docker;
    const { 'docker-host': host, context = 'default' } = withImplied(this.output.suggestions.target);
    // A context also has the engine's certificates. For docker, the default one follows DOCKER_HOST.
    const usesContext = host === undefined && context !== 'default' && !context.includes(',');
    return { name, engine: usesContext ? { context } : { 'docker-host': endpoint.url } };
  }

  /** Adds the current context of kubectl, so that a later switch of the context cannot redirect the remote. */
  async #withContext(access: AccessSettings): Promise<AccessSettings> {
    if (access.kube === undefined || access['kube-context'] !== undefined) return access;
    const { readCurrentContext } = await loadKubectl();
    const context = await readCurrentContext({ env: this.context.env, signal: this.interruption() });
    if (context !== undefined) return { ...access, 'kube-context': context };
    throw new ZkdError('usage', 'kubectl has no current context, which the remote could store', {
      suggestions: ['--kube-context NAME', cmd`kubectl config get-contexts`],
    });
  }

  /** Rejects the name of an ensemble on the engine. A remote needs no engine, so an unavailable one is skipped. */
  async #rejectEnsembleName(name: string, flags: EngineFlagValues): Promise<void> {
    const names = await queryOptionalEngine(
      engineChoice(flags, this.invocation.isExplicit),
      this.context,
      listClusterNames,
    );
    if (!names?.includes(name)) return;
    throw new ZkdError('conflict', `"${name}" is the name of an ensemble on this engine`, {
      suggestions: ['Use another name for the remote'],
    });
  }

  #warnAboutDroppedFlags(flags: readonly string[]): void {
    if (flags.length === 0) return;
    const verb = this.isDryRun ? 'would lose' : 'loses';
    this.output.printWarning(`The remote ${verb} ${flags.join(', ')}, because --replace keeps only --protect`);
  }

  #warnAboutIgnoredCredentials({ access, usesTicket }: Remote): void {
    const { ZKD_AUTH: credentials, ZKD_AUTH_FILE: file } = this.context.env;
    if (access['auth-file'] !== undefined || usesTicket || !(credentials || file)) return;
    this.output.printWarning(`The remote has no credentials, and ignores ${file ? 'ZKD_AUTH_FILE' : 'ZKD_AUTH'}`);
  }
}

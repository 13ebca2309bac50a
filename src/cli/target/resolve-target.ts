/** Turns a selection into a target. This asks the engine only if the selection alone is not enough. */
import type { Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import type { DockerRequest } from '../../servers/containers/index.js';
import type { KubeRequest } from '../../servers/kubernetes/index.js';
import { findRemote } from '../../servers/remotes/index.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import {
  formatConnectString,
  type ConnectTarget,
  type FourLetterProbe,
  type ServerAddress,
} from '../../zookeeper/index.js';
import { explainMissingContainers, listRemoteNames } from '../hints/remotes.js';
import { resolveTls } from './credentials.js';
import { variableConflictError, type OptionalEngineQuery } from './ensemble-variables.js';
import { parseKubeRequest } from './kube.js';
import { checkExecVia, parseRoute, rejectOtherRoutes, rejectWithoutConnect } from './route.js';
import { hasAccessFlags, type Selection } from './selection.js';
import { asEnsemble, type FoundServers, type Target } from './target.js';
import { describeEngine } from '../flags/target/engine.js';
import { TARGET_FLAGS } from '../flags/target/names.js';

export interface TargetContext {
  readonly env: NodeJS.ProcessEnv;
  /** Returns whether the command makes changes. */
  isChanging(): boolean;
  /** Whether nothing can change through the command, not even by a program that it runs or gives variables to. */
  readonly onlyReads: boolean;
  engine(): Promise<Engine>;
  /** Returns the ensembles that have a running member at one of these addresses, or none without an engine. */
  findEnsemblesAt(servers: readonly ServerAddress[]): Promise<string[]>;
  readonly queryOptionalEngine: OptionalEngineQuery;
  readonly probe: FourLetterProbe;
  findKubeServers(request: KubeRequest, chroot: string | null): Promise<FoundServers>;
  findDockerServers(request: Omit<DockerRequest, 'interruption'>, chroot: string | null): Promise<FoundServers>;
  warn(text: string): void;
  /** Prompts the user to choose an ensemble. Undefined without a terminal. */
  readonly prompt: ((names: readonly string[]) => Promise<string>) | undefined;
}

/** Returns the target of one side. Rejects with `usage` if the selection contradicts itself or is ambiguous. */
export async function resolveTarget(selection: Selection, context: TargetContext): Promise<Target> {
  rejectConflictingFlags(selection);
  const { side, remote, connect, docker, access, credentials } = selection;
  const tls = selection.tls && (await resolveTls(selection.tls, (text) => context.warn(text)));
  const usesTls = tls !== undefined;
  const kubeRequest = parseKubeRequest(docker === undefined ? access : { ...access, chroot: undefined }, side, usesTls);
  const route = parseRoute(access, side);
  const execVia = access['exec-via'];
  const serverConfig = access['server-config'];
  const common = { side, credentials, tls, route, execVia, serverConfig, isProtected: remote?.isProtected ?? false };
  if (docker !== undefined) {
    rejectOtherRoutes(access, side, 'docker');
    const request = { name: docker, flag: `--${side}docker`, usesTls, configFile: serverConfig };
    const containers = await context.findDockerServers(request, selection.chroot).catch((error: unknown) => {
      throw remote && error instanceof ZkdError ? explainMissingContainers(error, remote) : error;
    });
    if (!remote?.docker) return { ...common, ...containers, kind: 'addresses', namedCluster: undefined };
    const name = `remote "${remote.name}" in ${containers.name} ${describeEngine(remote.docker.engine)}`;
    return { ...common, ...containers, kind: 'remote', remote, name };
  }
  if (kubeRequest) {
    const pods = await context.findKubeServers(kubeRequest, selection.chroot);
    if (!remote) return { ...common, ...pods, kind: 'addresses', namedCluster: undefined };
    return { ...common, ...pods, kind: 'remote', remote, name: `remote "${remote.name}" at ${pods.name}` };
  }
  if (connect) checkExecVia(access, connect);
  if (remote && connect) return { ...common, kind: 'remote', remote, connect, name: `remote "${remote.name}"` };
  if (connect) {
    // Behind a tunnel, the same addresses belong to other servers than on this machine.
    const ensemble = route ? undefined : await compareVariables(selection, connect, context);
    const name =
      ensemble !== undefined && connect.chroot === null ? `ensemble "${ensemble}"` : formatConnectString(connect);
    // A check of addresses shows what any client would see, so it does not get the keys of a named ensemble.
    const namedCluster = selection.logsIn ? selection.cluster : undefined;
    return { ...common, kind: 'addresses', connect, namedCluster, confirmedCluster: ensemble, name };
  }
  rejectWithoutConnect(access, side);
  // The variables for TLS are those of a client, and do not apply to a check by the ensemble's name.
  if (tls && !selection.logsIn && hasAccessFlags(selection))
    throw new ZkdError('usage', 'The TLS flags require --connect');
  return asEnsemble(common, await chooseEnsemble(selection, context));
}

export function rejectConflictingFlags({ side, argument, isExplicit }: Selection): void {
  const [flag, otherFlag] = TARGET_FLAGS.filter(isExplicit);
  if (flag === undefined || flag === 'cluster') return;
  if (argument !== undefined) throw new ZkdError('usage', `--${flag} cannot be used with an ensemble name`);
  if (otherFlag) throw new ZkdError('usage', `--${side}${flag} cannot be used with --${side}${otherFlag}`);
}

/**
 * Checks that the variables for the connection string and for the name select the same ensemble. Returns that ensemble
 * if both are set and the engine confirms it.
 */
async function compareVariables(
  { side, cluster, isExplicit }: Selection,
  connect: ConnectTarget,
  context: TargetContext,
): Promise<string | undefined> {
  if (cluster === undefined || isExplicit('connect')) return undefined;
  const loading = import('./managed.js');
  const search = async (engine: Engine): Promise<string[]> => {
    const running = await (await loading).findAddressOwners(engine, connect.servers);
    if (running.length > 0) return running;
    const { locateOtherEnsembles } = await import('./located.js');
    return locateOtherEnsembles(cluster, connect.servers, { engine, probe: context.probe });
  };
  const owners = (await context.queryOptionalEngine(search)) ?? [];
  const otherOwner = owners.find((name) => name !== cluster);
  if (otherOwner === undefined) return owners[0];
  throw variableConflictError({ owner: otherOwner, cluster, chroot: connect.chroot, side });
}

/**
 * Returns the named ensemble, or else the only one, or else the one that the user picks at a prompt. A command that
 * stops or removes members sets `requiresExplicitName`, so that it does not guess in a script.
 */
export async function chooseEnsemble(
  { side, argument, cluster, isExplicit, logsIn }: Selection,
  context: TargetContext,
  requiresExplicitName = false,
): Promise<string> {
  const { selectCluster } = await import('./managed.js');
  const { prompt, onlyReads, env } = context;
  const isFlagExplicit = isExplicit('cluster');
  const request = { argument, flag: cluster, isFlagExplicit, prompt, requiresExplicitName, onlyReads };
  try {
    return await selectCluster(() => context.engine(), request);
  } catch (error) {
    const isNamed = (argument ?? cluster) !== undefined;
    if (isNamed || !logsIn || !(error instanceof ZkdError) || error.code === 'interrupted') throw error;
    // No ensemble was named or found, so the user's ZooKeeper may run elsewhere.
    const remotes = listRemoteNames(env).map((name) => cmd`--${side}cluster ${name}`);
    throw error.with({ suggestions: [...remotes, ...error.suggestions, `--${side}connect HOST:PORT`] });
  }
}

/** Throws `usage` if this name, which has to be that of an ensemble on the engine, belongs to a remote. */
export function rejectRemote(name: string, env: NodeJS.ProcessEnv): void {
  if (!findRemote(name, env)) return;
  throw new ZkdError('usage', `"${name}" is a remote, and zkd does not manage the containers of remotes`, {
    suggestions: [
      'For an ensemble on this engine, use another name',
      advice`To use this name for an ensemble, remove the remote: ${cmd`zkd remote rm ${name}`}`,
    ],
    details: { remote: name, reason: 'not-managed' },
  });
}

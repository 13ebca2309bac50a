/** Makes the ZooKeeper of a compose file the command's target. */
import { COMPOSE_LABEL } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { findRunningContainers } from '../../servers/access/index.js';
import type { ProjectZooKeeper } from '../../services/compose/zookeeper/index.js';
import type { ConnectTarget } from '../../zookeeper/index.js';
import { SERVER_FLAGS } from '../flags/target/names.js';
import { compareWithEnsemble } from './connect-variable.js';
import type { Targets } from './targets.js';

type OwnZooKeeper = Exclude<ProjectZooKeeper, { kind: 'external' }>;

/** Rejects with `usage` if a flag or a variable selects another ZooKeeper than the one that the file has. */
export async function selectProjectTarget(project: string, zookeeper: OwnZooKeeper, targets: Targets): Promise<void> {
  const flag = await findOtherSelection(project, zookeeper, targets);
  if (flag !== undefined) throw otherTargetError(project, flag, targets);
  if (zookeeper.kind === 'managed') {
    targets.checkEnsembleName(zookeeper.cluster);
    targets.selectEnsemble(zookeeper.cluster);
  } else {
    // With a slash at its end, the name cannot be that of a container.
    targets.selectContainers(`${project}/`);
  }
}

/** Returns the name of the flag that leads elsewhere. */
async function findOtherSelection(
  project: string,
  zookeeper: OwnZooKeeper,
  targets: Targets,
): Promise<string | undefined> {
  const { remote, cluster, docker, connect, access, isExplicit } = targets.selection;
  if (remote) return 'cluster';
  const route = (['kube', 'via', 'via-command', 'chroot'] as const).find((name) => access[name] !== undefined);
  if (route !== undefined) return route;
  if (docker !== undefined && !(await isProject(docker, project, zookeeper, targets))) return 'docker';
  if (connect && !(await leadsTo(connect, project, zookeeper, targets))) return 'connect';
  const isClusterSelected = cluster !== undefined && (isExplicit('cluster') || !SERVER_FLAGS.some(isExplicit));
  const ownCluster = zookeeper.kind === 'managed' ? zookeeper.cluster : undefined;
  return isClusterSelected && cluster !== ownCluster ? 'cluster' : undefined;
}

async function isProject(docker: string, project: string, zookeeper: OwnZooKeeper, targets: Targets): Promise<boolean> {
  const [name = '', service = ''] = docker.split('/');
  const services = zookeeper.kind === 'service' ? zookeeper.services : [];
  if (name === '.' || name === project) return service === '' || services.includes(service);
  const container = await (await targets.context.engine()).findContainer(name);
  const { [COMPOSE_LABEL.project]: owner, [COMPOSE_LABEL.service]: ownService = '' } = container?.labels ?? {};
  return owner === project && services.includes(ownService);
}

async function leadsTo(
  connect: ConnectTarget,
  project: string,
  zookeeper: OwnZooKeeper,
  { context, selection }: Targets,
): Promise<boolean> {
  if (connect.chroot !== null) return false;
  if (zookeeper.kind === 'service') {
    const servers = await findRunningContainers(await context.engine(), connect.servers);
    return servers.length > 0 && servers.every(({ labels }) => labels[COMPOSE_LABEL.project] === project);
  }
  const relation = await compareWithEnsemble(zookeeper.cluster, connect, context);
  // The variables of `cluster env` stay valid after a `down`.
  return relation === 'own' || (relation === 'gone' && selection.cluster === zookeeper.cluster);
}

function otherTargetError(project: string, flag: string, { selection }: Targets): ZkdError {
  const variable = `ZKD_${flag.toUpperCase().replaceAll('-', '_')}`;
  const isFlag = selection.isExplicit(flag);
  const source = isFlag ? `--${flag}` : variable;
  return new ZkdError('usage', `Compose project "${project}" has its own ZooKeeper, but ${source} selects another`, {
    suggestions: [isFlag ? 'Run the same command without that flag' : `Run: unset ${variable}`],
  });
}

/** The runbook for the pods of a StatefulSet. */
import { manualPage } from '../../runtime/manual.js';
import { advice, cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import {
  deletesScaledClaims,
  findUnfinishedRunbook,
  firstOrdinalOf,
  getByNames,
  isOrdered,
  listMemberPods,
  listPodNames,
  RUNBOOK_ANNOTATION,
  scopeOptions,
  type PersistentVolumeClaim,
  type Kubectl,
  type List,
  type Pod,
  type Replicas,
  type StatefulSet,
} from '../../servers/kubernetes/index.js';
import { listClaimNames, listMounts } from './claims.js';
import { findControllers, type Controller } from './controllers.js';
import { formatHelperVariables } from './helper-manifests.js';
import { manualRecoveryError, noRunbookError } from './no-runbook.js';
import { findPodRisks } from './restart-risks.js';
import HELPER_PODS from './script/helper-pods.sh';
import FUNCTIONS from './script/kubernetes.sh';
import REPLICAS from './script/replicas.sh';
import { assign, checkMounts, type Site } from './site.js';
import type { Survey } from './survey.js';

type Reader = Pick<Kubectl, 'get' | 'read' | 'suggest' | 'scope' | 'kuberc'>;

const RETAIN_PATCH = '{"spec":{"persistentVolumeClaimRetentionPolicy":{"whenScaled":"Retain"}}}';
const PAUSE_ANY = 'Pause any operator or GitOps controller that would start the pods again';

export async function describeKubernetes(survey: Survey, kubectl: Reader, container: string): Promise<Site> {
  const names = survey.servers.map(({ address }) => address.host);
  const replicas = await findReplicas(names, kubectl);
  const { set } = replicas;
  checkEarlierRunbook(set, kubectl);
  const claims = listClaimNames(set, container);
  const mounts = listMounts(set, container);
  const volumes = survey.servers.flatMap((server) => checkMounts(server, survey, mounts));
  checkRetention(set, kubectl);
  const [controllers] = await Promise.all([findControllers(set.metadata, kubectl), checkClaims(claims, kubectl)]);
  const kubectlCommand = ['kubectl', ...scopeOptions(kubectl.scope)];
  return {
    names,
    volumes,
    preparations: controllers.map(describePause),
    resumptions: controllers.toReversed().map(describeResumption),
    warnings: findPodRisks(survey, replicas, kubectl.scope),
    commands: listCommands(set, kubectl),
    variables: [
      assign('KUBECTL', kubectlCommand),
      '# kubectl gets this in place of your kuberc, whose defaults would change what the commands below do.',
      assign('KUBERC_TEXT', kubectl.kuberc),
      assign('STATEFULSET', set.metadata.name),
      assign('STATEFULSET_UID', set.metadata.uid ?? ''),
      assign('REVISION', set.status?.updateRevision ?? ''),
      assign('REPLICAS', String(names.length)),
      assign('FIRST_ORDINAL', String(firstOrdinalOf(set))),
      assign('POLICY', isOrdered(set) ? 'OrderedReady' : 'Parallel'),
      assign('CONTAINER', container),
      assign('CLAIMS', claims),
      ...formatHelperVariables(replicas, container),
    ],
    functions: `${FUNCTIONS}\n${REPLICAS}\n${HELPER_PODS}`,
  };
}

function describePause({ name, pause }: Controller): Suggestion {
  const task = `Pause ${name}, which would start the pods again`;
  return pause === undefined ? task : advice`${task}: ${pause}`;
}

const describeResumption = ({ name, resume }: Controller): Suggestion =>
  resume === undefined ? `Resume ${name}` : advice`Resume ${name}: ${resume}`;

function listCommands(set: StatefulSet, { scope }: Reader): Site['commands'] {
  const { name } = set.metadata;
  const count = listPodNames(set).length;
  const patch = String(cmd`kubectl patch statefulset ${name}`);
  const stop = `${patch}: sets replicas to 0, and records ${count} in the annotation ${RUNBOOK_ANNOTATION}`;
  const order = isOrdered(set) && count > 1 ? ' while it lowers ordinals.start' : '';
  const start = `${patch}: raises replicas to ${count}${order}, and removes the annotation`;
  return {
    notes: [`kubectl always gets ${String(cmd`${scopeOptions(scope)}`)}`, PAUSE_ANY],
    rehearse: ['kubectl create, kubectl delete: the pods SERVER-rehearsal and SERVER-recovery, if a quorum serves'],
    stop: [stop, 'kubectl delete pod SERVER'],
    openFiles: [
      'kubectl create: the pod SERVER-recovery, which mounts the claims of SERVER',
      'kubectl create: an empty claim for each one that you have deleted',
    ],
    shell: 'kubectl exec SERVER-recovery --',
    start: ['kubectl delete pod SERVER-recovery', start],
  };
}

async function findReplicas(names: readonly string[], kubectl: Reader): Promise<Replicas> {
  const [sets, { items: pods }] = await Promise.all([
    kubectl.get<List<StatefulSet>>(['statefulsets.apps']),
    getByNames<Pod>(kubectl, 'pods', names),
  ]);
  const set = sets.items.find((each) => String(listMemberPods(each).sort()) === String(names.toSorted()));
  if (set) return { set, pods };
  const reason = 'the pods are not the replicas of one StatefulSet, so it cannot stop them by scaling';
  const isStrimzi = pods.some(({ metadata }) => metadata.labels?.['strimzi.io/name'] !== undefined);
  throw isStrimzi
    ? noRunbookError(reason, [`For the commands that recover Strimzi, see ${manualPage('examples/strimzi.md')}`])
    : manualRecoveryError(reason);
}

function checkEarlierRunbook(set: StatefulSet, { scope }: Reader): void {
  const earlier = findUnfinishedRunbook(set, scope);
  if (earlier) throw noRunbookError(earlier.cause, earlier.fixes);
}

function checkRetention(set: StatefulSet, kubectl: Reader): void {
  if (!deletesScaledClaims(set)) return;
  const { metadata } = set;
  const patch = kubectl.suggest(['patch', 'statefulset', metadata.name, '--patch', RETAIN_PATCH]);
  throw manualRecoveryError(
    `StatefulSet "${metadata.name}" has "whenScaled: Delete", so a stop deletes its claims`,
    advice`Keep the claims, and then run the same command again: ${patch}`,
  );
}

async function checkClaims(names: readonly string[], kubectl: Reader): Promise<void> {
  const { items } = await kubectl.get<List<PersistentVolumeClaim>>(['persistentvolumeclaims']);
  for (const name of names) {
    const claim = items.find(({ metadata }) => metadata.name === name)?.metadata;
    if (!claim)
      throw manualRecoveryError(
        `claim "${name}" does not exist`,
        "Create it as in the StatefulSet's volumeClaimTemplates, and run the same command again",
      );
    if (claim.deletionTimestamp !== undefined || claim.ownerReferences?.some(({ kind }) => kind === 'Pod'))
      throw manualRecoveryError(`claim "${name}" will be deleted as soon as its pod stops`);
  }
}

/** The runbook for the pods of a StatefulSet. */
import { escapeLine, inShellQuotes } from '../../runtime/text/encode-text.js';
import { advice } from '../../runtime/text/suggestion.js';
import { scopeOptions, type Kubectl } from '../../servers/kubernetes/index.js';
import { manualRecoveryError } from './no-runbook.js';
import FUNCTIONS from './script/kubernetes.sh';
import { assign, checkMounts, type Site } from './site.js';
import {
  formatHelperPod,
  listControllers,
  listMounts,
  POD_PLACEHOLDER,
  type Metadata,
  type StatefulSet,
} from './stateful-set.js';
import type { Survey } from './survey.js';

type Reader = Pick<Kubectl, 'get' | 'suggest' | 'scope' | 'kuberc'>;

const RETAIN_PATCH = '{"spec":{"persistentVolumeClaimRetentionPolicy":{"whenScaled":"Retain"}}}';

export async function describeKubernetes(survey: Survey, kubectl: Reader, container: string): Promise<Site> {
  const names = survey.servers.map(({ address }) => address.host);
  const set = await findStatefulSet(names, kubectl);
  const mounts = listMounts(set, container);
  const volumes = survey.servers.flatMap((server) => checkMounts(server, survey, mounts));
  checkRetention(set, kubectl);
  const claims = names.flatMap((pod) => mounts.flatMap(({ claim }) => claim?.replace(POD_PLACEHOLDER, pod) ?? []));
  await checkClaims(claims, kubectl);
  const controllers = listControllers(set);
  return {
    names,
    volumes,
    preparations: controllers.map((controller) => `Pause ${controller}, which would start the pods again`),
    variables: [
      assign('KUBECTL', ['kubectl', ...scopeOptions(kubectl.scope)]),
      '# kubectl gets this in place of your kuberc, whose defaults would change what the commands below do.',
      assign('KUBERC_TEXT', kubectl.kuberc),
      assign('STATEFULSET', set.metadata.name),
      assign('STATEFULSET_UID', set.metadata.uid),
      assign('REPLICAS', String(set.spec.replicas)),
      assign('CONTAINER', container),
      assign('CONTROLLERS', escapeLine(controllers.join(' and ') || 'any operator or GitOps controller')),
      '# While a server is stopped, this pod reaches its files.',
      `HELPER_POD=${inShellQuotes(formatHelperPod(set, container))}`,
    ],
    functions: FUNCTIONS,
  };
}

async function findStatefulSet(pods: readonly string[], kubectl: Reader): Promise<StatefulSet> {
  const { items } = await kubectl.get<{ items: StatefulSet[] }>(['statefulsets.apps']);
  const set = items.find(({ metadata }) => pods.every((pod) => pod.replace(/-\d+$/, '') === metadata.name));
  if (set?.spec.replicas === pods.length) return set;
  throw manualRecoveryError('the pods are not the replicas of one StatefulSet, so it cannot stop them by scaling');
}

function checkRetention({ metadata, spec }: StatefulSet, kubectl: Reader): void {
  if (spec.persistentVolumeClaimRetentionPolicy?.whenScaled !== 'Delete') return;
  const patch = kubectl.suggest(['patch', 'statefulset', metadata.name, '--patch', RETAIN_PATCH]);
  throw manualRecoveryError(
    `StatefulSet "${metadata.name}" has "whenScaled: Delete", so a stop deletes its claims`,
    advice`Keep the claims, and then run the same command again: ${patch}`,
  );
}

async function checkClaims(names: readonly string[], kubectl: Reader): Promise<void> {
  const { items } = await kubectl.get<{ items: { metadata: Metadata }[] }>(['persistentvolumeclaims']);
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

/**
 * Stands in for the Cluster Operator of Strimzi 0.45 on the test's Kubernetes. As in the real one, a paused Kafka
 * resource only keeps its pod set from being rewritten: the pods still follow the pod set.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { onTestFinished } from 'vitest';
import { resolveChart } from './kubernetes/chart.js';
import type { KubernetesNode } from './kubernetes/index.js';
import { renderManifests } from './kubernetes/manifests.js';

export const KAFKA = 'events';
export const POD_SET = `${KAFKA}-zookeeper`;
const SELECTOR = { 'strimzi.io/name': POD_SET };
const POD_SET_TYPE = { apiVersion: 'core.strimzi.io/v1beta2', kind: 'StrimziPodSet' };
const KAFKA_TYPE = { apiVersion: 'kafka.strimzi.io/v1beta2', kind: 'Kafka' };
const INTERVAL_MS = 1000;
const RESTRICTED = {
  runAsNonRoot: true,
  allowPrivilegeEscalation: false,
  capabilities: { drop: ['ALL'] },
  seccompProfile: { type: 'RuntimeDefault' },
};

interface Resource {
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly uid?: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
    readonly ownerReferences?: readonly object[];
  };
  readonly spec: { readonly pods?: readonly Resource[]; readonly containers?: readonly object[] };
  readonly status?: { readonly conditions: readonly { readonly type: string }[] };
}

function definitionOf({ apiVersion, kind }: typeof KAFKA_TYPE): object {
  const [group, version] = apiVersion.split('/');
  const plural = `${kind.toLowerCase()}s`;
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${group}` },
    spec: {
      group,
      scope: 'Namespaced',
      names: { kind, plural },
      versions: [{ name: version, served: true, storage: true, schema }],
    },
  };
}

/** Returns the pods of the layout, changed so that they pass the `restricted` pod security standard. */
function renderPods(namespace: string): Resource[] {
  const objects = renderManifests(resolveChart({ namespace, layout: 'strimzi' })) as Resource[];
  const pods = objects.filter(({ kind }) => kind === 'Pod');
  return pods.map((pod) => {
    const containers = pod.spec.containers?.map((container) => ({ ...container, securityContext: RESTRICTED }));
    return { ...pod, spec: { ...pod.spec, containers: containers ?? [] } };
  });
}

class StrimziOperator {
  constructor(
    private readonly node: KubernetesNode,
    private readonly namespace: string,
  ) {}

  async install(): Promise<void> {
    const { node, namespace } = this;
    await node.apply(definitionOf(KAFKA_TYPE), definitionOf(POD_SET_TYPE));
    const spec = { selector: { matchLabels: SELECTOR }, pods: renderPods(namespace) };
    const kafka = { ...KAFKA_TYPE, metadata: { name: KAFKA, namespace }, spec: {} };
    await node.retry(() => node.apply(kafka, { ...POD_SET_TYPE, metadata: { name: POD_SET, namespace }, spec }));
  }

  async reconcile(): Promise<void> {
    const list = await this.#kubectl('get', 'kafkas,strimzipodsets,pods', '--output=json');
    const { items } = JSON.parse(list) as { items: Resource[] };
    const kafka = items.find(({ kind }) => kind === KAFKA_TYPE.kind);
    const podSet = items.find(({ kind }) => kind === POD_SET_TYPE.kind);
    if (kafka === undefined || podSet === undefined) return;
    await this.#reconcileKafka(kafka, podSet);
    const pods = items.filter(
      ({ kind, metadata }) => kind === 'Pod' && metadata.labels?.['strimzi.io/name'] === POD_SET,
    );
    await this.#reconcilePods(podSet, pods);
  }

  async #reconcileKafka({ metadata, status }: Resource, podSet: Resource): Promise<void> {
    const isPaused = metadata.annotations?.['strimzi.io/pause-reconciliation'] === 'true';
    const pods = renderPods(this.namespace);
    if (!isPaused && podSet.spec.pods?.length !== pods.length)
      await this.#patch(`strimzipodset/${POD_SET}`, { spec: { pods } });
    const type = isPaused ? 'ReconciliationPaused' : 'Ready';
    if (status?.conditions[0]?.type !== type)
      await this.#patch(`kafka/${KAFKA}`, { status: { conditions: [{ type, status: 'True' }] } });
  }

  async #reconcilePods({ metadata, spec }: Resource, pods: readonly Resource[]): Promise<void> {
    const ownerReferences = [{ ...POD_SET_TYPE, name: POD_SET, uid: metadata.uid, controller: true }];
    const desiredPods = spec.pods ?? [];
    for (const desired of desiredPods) {
      const { name } = desired.metadata;
      const current = pods.find((pod) => pod.metadata.name === name);
      if (current === undefined)
        await this.node.apply({ ...desired, metadata: { ...desired.metadata, ownerReferences } });
      else if (current.metadata.ownerReferences === undefined)
        await this.#patch(`pod/${name}`, { metadata: { ownerReferences } });
    }
    const desiredNames = desiredPods.map((pod) => pod.metadata.name);
    const surplus = pods.map((pod) => pod.metadata.name).filter((name) => !desiredNames.includes(name));
    if (surplus.length > 0) await this.#kubectl('delete', 'pod', ...surplus, '--wait=false', '--ignore-not-found');
  }

  #patch(resource: string, patch: object): Promise<string> {
    return this.#kubectl('patch', resource, '--type=merge', '--patch', JSON.stringify(patch));
  }

  #kubectl(...args: string[]): Promise<string> {
    return this.node.kubectl(`--namespace=${this.namespace}`, ...args);
  }
}

/** Adopts the pods of the layout `strimzi` in this namespace, and manages them until the test ends. */
export async function startStrimziOperator(node: KubernetesNode, namespace: string): Promise<void> {
  const operator = new StrimziOperator(node, namespace);
  await operator.install();
  await operator.reconcile();
  const stop = new AbortController();
  async function reconcileUntilStopped(): Promise<void> {
    while (!stop.signal.aborted) {
      await node.retry(() => operator.reconcile());
      await sleep(INTERVAL_MS);
    }
  }
  const loop = reconcileUntilStopped();
  onTestFinished(async () => {
    stop.abort();
    await loop;
  });
}

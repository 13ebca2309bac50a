/** Reads the storage and the controllers of a StatefulSet, and derives the pod that reaches its claims. Pure. */
import { formatJson } from '../../runtime/text/encode-text.js';
import type { Mount } from './site.js';

type Fields = Readonly<Record<string, unknown>>;

export interface Metadata {
  readonly name: string;
  readonly uid: string;
  readonly deletionTimestamp?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly ownerReferences?: readonly { readonly kind: string; readonly name: string }[];
}

interface VolumeMount {
  readonly name: string;
  readonly mountPath: string;
  readonly subPathExpr?: string;
}

interface Container extends Fields {
  readonly name: string;
  readonly volumeMounts?: readonly VolumeMount[];
}

interface Volume extends Fields {
  readonly name: string;
  readonly persistentVolumeClaim?: { readonly claimName: string };
}

interface PodSpec extends Fields {
  readonly containers: readonly Container[];
  readonly volumes?: readonly Volume[];
  readonly affinity?: Fields;
}

export interface StatefulSet {
  readonly metadata: Metadata;
  readonly spec: {
    readonly replicas: number;
    readonly persistentVolumeClaimRetentionPolicy?: { readonly whenScaled?: string };
    readonly volumeClaimTemplates?: readonly { readonly metadata: Pick<Metadata, 'name'> }[];
    readonly template: { readonly spec: PodSpec };
  };
}

/** The script replaces this with the name of a server's pod. */
export const POD_PLACEHOLDER = '@POD@';

/** What decides whether a pod is admitted, where it runs, and as which user. */
const POD_FIELDS = [
  'securityContext',
  'serviceAccountName',
  'imagePullSecrets',
  'nodeSelector',
  'tolerations',
  'priorityClassName',
  'runtimeClassName',
  'hostUsers',
];
const CONTAINER_FIELDS = ['image', 'imagePullPolicy', 'securityContext', 'resources'];

const CONTROLLER_MARKS = {
  'argocd.argoproj.io/tracking-id': 'Argo CD application',
  'argocd.argoproj.io/instance': 'Argo CD application',
  'helm.toolkit.fluxcd.io/name': 'Flux HelmRelease',
  'kustomize.toolkit.fluxcd.io/name': 'Flux Kustomization',
};

/** Names what would scale the StatefulSet up again. */
export function listControllers({ metadata: { ownerReferences = [], labels, annotations } }: StatefulSet): string[] {
  const marks = { ...labels, ...annotations };
  const marked = Object.entries(CONTROLLER_MARKS).filter(([key]) => key in marks);
  return [
    ...ownerReferences.map(({ kind, name }) => `the operator of ${kind} "${name}"`),
    ...new Set(marked.map(([key, kind]) => `the ${kind} "${marks[key]?.replace(/:.*/, '')}"`)),
  ];
}

const findContainer = ({ spec }: StatefulSet, name: string): Container =>
  spec.template.spec.containers.find((container) => container.name === name) ?? { name };

const findVolume = ({ spec }: StatefulSet, { name }: VolumeMount): Volume | undefined =>
  spec.template.spec.volumes?.find((volume) => volume.name === name);

/** Returns the claim behind a mount, if only one pod uses it. */
function findClaim(set: StatefulSet, mount: VolumeMount): string | undefined {
  const { volumeClaimTemplates = [], replicas } = set.spec;
  if (mount.subPathExpr) return undefined;
  if (volumeClaimTemplates.some(({ metadata }) => metadata.name === mount.name))
    return `${mount.name}-${POD_PLACEHOLDER}`;
  return replicas === 1 ? findVolume(set, mount)?.persistentVolumeClaim?.claimName : undefined;
}

export function listMounts(set: StatefulSet, container: string): (Mount & { readonly claim?: string })[] {
  return (findContainer(set, container).volumeMounts ?? []).map((mount) => {
    const claim = findClaim(set, mount);
    if (claim !== undefined) return { path: mount.mountPath, claim };
    const type = ['emptyDir', 'ephemeral'].find((each) => findVolume(set, mount)?.[each]);
    const obstacle = type
      ? `an ${type} volume, which is deleted with its pod`
      : "a volume that is not the pod's own claim";
    return { path: mount.mountPath, obstacle };
  });
}

const pick = (fields: Fields, keys: readonly string[]): Fields =>
  Object.fromEntries(keys.map((key) => [key, fields[key]]));

/** JSON values are valid YAML, whatever text they contain. */
const toYamlLines = (fields: Fields, indent: string): string[] =>
  Object.entries(fields).flatMap(([key, value]) =>
    value === undefined ? [] : `${indent}${key}: ${formatJson(value as object)}`,
  );

/** Returns the manifest of an idle pod. It has none of the servers' labels, so no Service or controller selects it. */
export function formatHelperPod(set: StatefulSet, containerName: string): string {
  const template = set.spec.template.spec;
  const container = findContainer(set, containerName);
  const volumeMounts = (container.volumeMounts ?? []).filter((mount) => findClaim(set, mount) !== undefined);
  const claims = new Map(volumeMounts.map((mount) => [mount.name, findClaim(set, mount)]));
  const metadata = {
    name: `${POD_PLACEHOLDER}-recovery`,
    labels: { 'zkd.recovery': set.metadata.name, 'sidecar.istio.io/inject': 'false' },
  };
  const spec = {
    ...pick(template, POD_FIELDS),
    affinity: template.affinity && pick(template.affinity, ['nodeAffinity']),
    automountServiceAccountToken: false,
    terminationGracePeriodSeconds: 1,
    volumes: Array.from(claims, ([name, claimName]) => ({ name, persistentVolumeClaim: { claimName } })),
  };
  return [
    ...toYamlLines({ apiVersion: 'v1', kind: 'Pod', metadata }, ''),
    'spec:',
    ...toYamlLines(spec, '  '),
    '  containers:',
    '  - name: files',
    ...toYamlLines({ ...pick(container, CONTAINER_FIELDS), command: ['sleep', '86400'], volumeMounts }, '    '),
  ].join('\n');
}

/** Suggests the commands that change the files of a pod that cannot run its server, and then restart it. Pure. */
import { advice, type Suggestion } from '../../runtime/text/suggestion.js';
import { deriveFileHelper, findContainer, HELPER_LABELS, smallResourcesOf } from './helper-pod.js';
import type { Pod, Volume } from './objects.js';
import { findMounts } from './pod-spec.js';
import { suggestKubectl, type KubeScope } from './scope.js';
import { findUnreadyPredecessor, type Replicas } from './stateful-set.js';
import type { ServerPod } from './workload.js';

interface RepairedPod {
  readonly server: ServerPod;
  readonly pod: Pod | undefined;
  readonly replicas: Replicas | undefined;
  /** Whether the server's container runs. */
  readonly isRunning: boolean;
}

export function suggestRepair(repaired: RepairedPod, script: string, scope: KubeScope): Suggestion[] {
  const { server, pod } = repaired;
  if (!pod) return [`When the pod ${server.name} exists again, run the same command again`];
  const volumes = findVolumes(pod, server);
  if (volumes.length === 0)
    return ['It has no persistent volume, so its next pod starts without files', suggestRestart(repaired, [], scope)];
  const helper = `${server.name}-repair`;
  const command = ['sh', '-ec', script];
  const container = findContainer(pod.spec, server.container);
  const resources = smallResourcesOf(container);
  const spec = deriveFileHelper(pod.spec, { container: container.name, volumes, command, resources });
  // "kubectl debug" would be shorter, but each of its profiles changes the security context.
  const overrides = { metadata: { labels: HELPER_LABELS }, spec: { ...spec, nodeName: pod.spec.nodeName } };
  const { image = '' } = container;
  return [
    suggestKubectl(scope, ['run', helper, `--image=${image}`, `--overrides=${JSON.stringify(overrides)}`]),
    suggestKubectl(scope, ['wait', '--for=jsonpath={.status.phase}=Succeeded', '--timeout=2m', `pod/${helper}`]),
    suggestRestart(repaired, [helper], scope),
  ];
}

/** Returns the volumes of the server's container that outlive the pod. */
function findVolumes({ spec }: Pod, server: ServerPod): Volume[] {
  const mounts = findMounts(findContainer(spec, server.container), spec);
  const names = mounts.filter(({ storage }) => storage === 'persistent').map(({ volume }) => volume);
  return (spec.volumes ?? []).filter(({ name }) => names.includes(name));
}

function suggestRestart(repaired: RepairedPod, helpers: readonly string[], scope: KubeScope): Suggestion {
  const { server, replicas, isRunning } = repaired;
  const removeAll = suggestKubectl(scope, ['delete', 'pod', ...helpers, server.name]);
  const predecessor = replicas && findUnreadyPredecessor(replicas, server.name);
  if (predecessor === undefined) return removeAll;
  const reason = `Kubernetes would not create ${server.name} again until ${predecessor} is ready`;
  if (isRunning || helpers.length === 0) return advice`${reason}. Only then run: ${removeAll}`;
  const removeHelpers = suggestKubectl(scope, ['delete', 'pod', ...helpers]);
  return advice`${reason}, but restarts its container within five minutes. Delete only the helper: ${removeHelpers}`;
}

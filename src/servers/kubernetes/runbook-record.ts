/** The replicas that a StatefulSet had before a runbook changed them. The script writes this record. Pure. */
import { parseStoredObject } from '../../runtime/stored-format.js';
import { advice, type Suggestion } from '../../runtime/text/suggestion.js';
import type { StatefulSet } from './objects.js';
import { suggestKubectl, type KubeScope } from './scope.js';
import { deletesScaledClaims, firstOrdinalOf, listPodNames } from './stateful-set.js';

interface RunbookRecord {
  readonly replicas: number;
  readonly firstOrdinal: number;
  /** The time at which the runbook was written, as in the name of its folder. */
  readonly runbook: string;
}

export interface UnfinishedRunbook {
  /** A text such as `a runbook has scaled StatefulSet "zk" to 0`. */
  readonly cause: string;
  readonly fixes: readonly Suggestion[];
}

export const RUNBOOK_ANNOTATION = 'zkd.runbook';

const VERSION = 1;
/** ZooKeeper's ids end at this number. */
const MAX_REPLICAS = 255;
const RUNBOOK_ID = /^\d{8}T\d{6}Z$/;

const isCount = (value: unknown): value is number => Number.isSafeInteger(value) && Number(value) >= 0;

/** Ignores a record that is left over, because somebody else has started the pods again. */
function findRecord(set: StatefulSet): RunbookRecord | undefined {
  const stored = parseStoredObject(set.metadata.annotations?.[RUNBOOK_ANNOTATION] ?? '');
  const { version, replicas, firstOrdinal, runbook } = stored ?? {};
  if (version !== VERSION || !isCount(replicas) || replicas > MAX_REPLICAS || !isCount(firstOrdinal)) return undefined;
  if (typeof runbook !== 'string' || !RUNBOOK_ID.test(runbook)) return undefined;
  const isInEffect = set.spec.replicas === 0 || firstOrdinalOf(set) > firstOrdinal;
  return isInEffect ? { replicas, firstOrdinal, runbook } : undefined;
}

const withRecordedReplicas = (set: StatefulSet, { replicas, firstOrdinal }: RunbookRecord): StatefulSet => ({
  ...set,
  spec: { ...set.spec, replicas, ordinals: { start: firstOrdinal } },
});

/** Returns the pods of the members. During a runbook's ordered start, the StatefulSet has other pods. */
export function listMemberPods(set: StatefulSet): string[] {
  const record = set.spec.replicas === 0 ? undefined : findRecord(set);
  return listPodNames(record ? withRecordedReplicas(set, record) : set);
}

export function findUnfinishedRunbook(set: StatefulSet, scope: KubeScope): UnfinishedRunbook | undefined {
  const record = findRecord(set);
  if (!record) return undefined;
  const subject = `StatefulSet "${set.metadata.name}"`;
  const isStopped = set.spec.replicas === 0;
  const change = isStopped
    ? `scaled ${subject} from ${record.replicas} to 0`
    : `moved spec.ordinals.start of ${subject} from ${record.firstOrdinal} to ${firstOrdinalOf(set)}`;
  const rerun = `Unless that script is still running, run it again. Its folder is zkd-recovery-${record.runbook}`;
  const condition = isStopped
    ? 'The script may have replaced only some of the data. Start the pods yourself only if you no longer have the script, and have deleted no claim'
    : 'Or put the original values back';
  return {
    cause: `a runbook has ${change}, and has not finished`,
    fixes: [rerun, advice`${condition}: ${suggestRestoring(set, record, scope)}`],
  };
}

function suggestRestoring(set: StatefulSet, record: RunbookRecord, scope: KubeScope): Suggestion {
  const { replicas, firstOrdinal } = record;
  const members = listPodNames(withRecordedReplicas(set, record));
  const deletesClaims = deletesScaledClaims(set) && listPodNames(set).some((name) => !members.includes(name));
  const spec = {
    replicas,
    ordinals: firstOrdinal === 0 ? null : { start: firstOrdinal },
    persistentVolumeClaimRetentionPolicy: deletesClaims ? { whenScaled: 'Retain' } : undefined,
  };
  const patch = JSON.stringify({ metadata: { annotations: { [RUNBOOK_ANNOTATION]: null } }, spec });
  return suggestKubectl(scope, ['patch', 'statefulset', set.metadata.name, '--type=merge', '--patch', patch]);
}

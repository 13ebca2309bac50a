/** Describes the replicas of one service: its containers on this engine, and the instances that have only a record. */
import { isUp, type ContainerDetails } from '../../engine/index.js';
import { compare } from '../../runtime/compare.js';
import { CRASH_LOOP_RULES } from '../../runtime/crash-loop.js';
import {
  addressHolders,
  findStateProblem,
  isDrained,
  type MissingRecord,
  type Registration,
} from '../registry/index.js';
import { classifyCondition, classifyReplica, type ReplicaState } from '../serving/index.js';
import type { LocalReplica, RegistryFacts } from './read-registry.js';
import type { ReplicaStatus } from './status.js';

export interface DescribedReplica {
  readonly status: ReplicaStatus;
  /** Undefined if it is not a container of this engine. */
  readonly local?: LocalReplica;
  readonly records: readonly Registration[];
  /** Why it has no valid record. */
  readonly missing?: Pick<MissingRecord, 'kind' | 'cause'>;
}

type Assessment = Pick<ReplicaStatus, 'condition' | 'cause'>;

const DRAINED: Assessment = { condition: 'drained', cause: 'it is drained' };
const OUTDATED_RECORD = { kind: 'unwritten', cause: 'its record has the address of another container' } as const;
const NO_RECORD = { kind: 'unwritten', cause: 'it has no record' } as const;

/** The result is sorted by name. */
export function describeReplicas(service: string, facts: RegistryFacts): DescribedReplica[] {
  const records = facts.registrations.filter((record) => record.service === service && !record.stale);
  const byInstance = Map.groupBy(records, ({ container, id }) => container?.id ?? id);
  const holders = addressHolders(facts.view.containers);
  const hasOtherAddress = ({ address, container }: Registration): boolean =>
    address !== null && container !== null && holders.isHeldByOther(address, container.id);
  const described: DescribedReplica[] = [];
  for (const local of facts.replicas.filter(({ services }) => services.includes(service))) {
    const own = byInstance.get(local.container.id) ?? [];
    byInstance.delete(local.container.id);
    const omission = local.missing.find((missing) => missing.service === service) ?? NO_RECORD;
    if (own.length === 0) described.push(describeLocal({ local, records: [], missing: omission }, facts));
    else if (own.some(hasOtherAddress))
      described.push(describeLocal({ local, records: [], missing: OUTDATED_RECORD }, facts));
    else described.push(describeLocal({ local, records: own }, facts));
  }
  for (const [id, own] of byInstance) described.push(describeRecorded(id, own));
  return described.sort((a, b) => compare(a.status.name, b.status.name));
}

function describeLocal(
  replica: Omit<DescribedReplica, 'status'> & { readonly local: LocalReplica },
  facts: RegistryFacts,
): DescribedReplica {
  const { local, records, missing } = replica;
  const { name, image } = local.container;
  const { condition, cause } = classifyLocal(local, records, facts);
  const registered = missing === undefined;
  const exitCode = isUp(local.container) ? null : local.container.exitCode;
  const status = { name, image, condition, exitCode, registered, cause: cause ?? missing?.cause ?? null };
  return { ...replica, status };
}

function classifyLocal(
  { container }: LocalReplica,
  records: readonly Registration[],
  facts: RegistryFacts,
): Assessment {
  const { marks = new Set<string>() } = facts.agentView.facts;
  const condition = classifyCondition(container, marks, facts.session);
  if (condition?.kind === 'drained') return DRAINED;
  if (condition?.kind === 'pending') return { condition: 'restarting', cause: condition.cause };
  const state = classifyState(container);
  if (state.kind === 'stopped' && container.state === 'paused') return { condition: 'paused', cause: state.cause };
  if ('cause' in state) return { condition: state.kind, cause: state.cause };
  if (state.kind === 'starting') return { condition: 'starting', cause: findStateProblem(container) ?? null };
  // A killed restart or delivery has left this drain.
  if (isDrained(marks, container.id)) return DRAINED;
  // A record may still be drained for a moment after the end of a drain.
  const isDisabled = records.length > 0 && records.every(({ usable, drained }) => !usable && !drained);
  return isDisabled ? classifyRecords(records) : { condition: 'ready', cause: null };
}

/** A single crash is no loop. After more, even a passed health check does not show that the loop is over. */
function classifyState(container: ContainerDetails): ReplicaState {
  const mayLoop = container.restarts >= CRASH_LOOP_RULES.giveUp.minRestarts;
  return classifyReplica(container, mayLoop ? { crashLoop: 'distrust' } : {});
}

function describeRecorded(id: string, records: readonly Registration[]): DescribedReplica {
  const container = records[0]?.container;
  const identity = { name: container?.name ?? id, image: container?.image ?? null };
  return { records, status: { ...identity, ...classifyRecords(records), exitCode: null, registered: true } };
}

function classifyRecords(records: readonly Registration[]): Assessment {
  if (records.some(({ usable }) => usable)) return { condition: 'ready', cause: null };
  if (records.some(({ drained }) => drained)) return DRAINED;
  const problem = records.find((record) => record.problem !== null)?.problem;
  return { condition: 'disabled', cause: `its record ${problem ?? 'keeps it out of service'}` };
}

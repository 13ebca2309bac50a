/** `exec` and `shell`: run a command in a member's container. The caller connects the input and output. */
import type { AttachedExec, AttachedExecOptions, Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import type { ServerProbe } from '../../zookeeper/index.js';
import { zkCliArguments } from '../member/client-settings.js';
import { internalAddress, membersOf } from '../observe/addresses.js';
import { checkMembers, requireRunningMember } from '../observe/find-member.js';
import { readRecord } from '../model/record.js';
import { noSuchEnsemble, observe, type ObservedEnsemble, type ObservedMember } from '../observe/observe.js';
import { viewMembers } from '../health/view.js';
import { PROBE_TIMEOUT_MS } from '../../servers/health/index.js';
import { cmd } from '../../runtime/text/suggestion.js';

/** The member in which a command runs. */
export interface ExecTarget {
  readonly member: number;
  readonly container: string;
  /** The only address at which the member listens (ADR 3). */
  readonly address: string;
  /** The command that connects `zkCli.sh` to this member. */
  readonly shell: readonly string[];
  /** Starts a command in the container. */
  start(options: AttachedExecOptions): Promise<AttachedExec>;
}

/**
 * Finds a member by its id, or the only member. Rejects with `not-found` if the ensemble, member or container does
 * not exist, and with `conflict` if the container is not running.
 */
export async function findExecTarget(engine: Engine, name: string, member: number | undefined): Promise<ExecTarget> {
  const observed = await observe(engine, name);
  return createTarget(engine, observed, requireRunningMember(observed, member ?? requireSingleMember(observed)));
}

/** Returns the id of the only member. Throws `usage` if there is not exactly one member. */
function requireSingleMember(observed: ObservedEnsemble): number {
  const { name } = observed;
  if (!observed.record) throw noSuchEnsemble(name);
  const [first, ...others] = membersOf(observed);
  if (first && others.length === 0) return first.id;
  throw new ZkdError('usage', 'No member was specified: use --member ID', {
    suggestions: [cmd`zkd cluster ps ${name}`],
  });
}

/**
 * Finds the first member that serves clients. Rejects with `not-found` if the ensemble does not exist, and with
 * `zookeeper-unavailable` if no member serves clients.
 */
export async function findServingTarget(engine: Engine, name: string, probe: ServerProbe): Promise<ExecTarget> {
  const observed = await observe(engine, name);
  checkMembers(observed, []);
  const { members } = await viewMembers(engine, observed, { probe, timeoutMs: PROBE_TIMEOUT_MS });
  const serving = members.find(({ health }) => health.status?.mode);
  if (serving?.observed) return createTarget(engine, observed, serving.observed);
  throw new ZkdError('zookeeper-unavailable', `No member of ensemble "${name}" serves clients`, {
    suggestions: [cmd`zkd cluster status ${name}`, cmd`zkd cluster shell ${name} --member ID`],
    details: { cluster: name },
  });
}

function createTarget(engine: Engine, { record }: ObservedEnsemble, { id, container }: ObservedMember): ExecTarget {
  const ownRecord = readRecord(container.labels) ?? record;
  const address = ownRecord ? internalAddress(ownRecord, id) : '';
  return {
    member: id,
    container: container.name,
    address,
    shell: ['zkCli.sh', ...zkCliArguments(address, record)],
    start: (options) => engine.attachExec(container.id, options),
  };
}

/**
 * Starts a member that is not in the server list yet, and waits until it has the data. At that point it follows the
 * leader without a vote. It may be added to the list only after that: a server that is added earlier can miss the
 * change, and then fails to start again.
 */
import type { Engine } from '../../engine/index.js';
import type { ZkdError } from '../../errors.js';
import type { Secrets } from '../member/secrets.js';
import type { DesiredMember } from '../model/members.js';
import type { EnsembleRecord } from '../model/record.js';
import { placementOf } from '../placement/placement-of.js';
import { waitUntil } from '../../runtime/async/retry-until.js';

export interface JoinRequest {
  readonly containerId: string;
  readonly member: DesiredMember;
  /** The members in the server list. */
  readonly members: readonly DesiredMember[];
  readonly record: EnsembleRecord;
  readonly secrets: Secrets;
  start(containerId: string): Promise<void>;
}

export interface JoinWaits {
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  serves(member: DesiredMember): Promise<boolean>;
  /** Creates the error for a member that does not get the data in time. */
  joinTimeoutError(member: DesiredMember): Promise<ZkdError>;
}

const POLL_INTERVAL_MS = 100;

export async function joinMember(engine: Engine, request: JoinRequest, waits: JoinWaits): Promise<void> {
  const { containerId, member } = request;
  const { signal, timeoutMs } = waits;
  const startAndProbe = async (): Promise<boolean> => {
    // The member's files are rewritten before each start. Until it is in the server list, it cannot restart with the
    // files that ZooKeeper has written, for example after a leader change.
    const state = (await engine.findContainer(containerId))?.state;
    if (state === 'paused') await engine.unpauseContainer(containerId);
    else if (state !== 'running') {
      await placementOf(engine, request.record.settings).writeFiles(request);
      await request.start(containerId);
    }
    return waits.serves(member);
  };
  const hasJoined = await waitUntil(startAndProbe, { timeoutMs, intervalMs: POLL_INTERVAL_MS, signal });
  if (!hasJoined) throw await waits.joinTimeoutError(member);
}

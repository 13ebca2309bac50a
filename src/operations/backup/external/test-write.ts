/** Marks the start of a backup in the logs, with a write that changes no znode. */
import type { Connection } from '../../../servers/connection/index.js';
import { ZkdError } from '../../../errors.js';
import { parseServerStatus, type Address, type ServerProbe, type ServerStatus } from '../../../zookeeper/index.js';

const DEFAULT_TIMEOUT_MS = 5000;

export interface TestWrite {
  /** The server's status before the write. */
  readonly status: ServerStatus;
  readonly session: bigint;
  /** The server's id modulo 256, which is the first byte of its sessions. */
  readonly memberId: number;
}

export interface WriteOptions {
  readonly connection: Connection;
  readonly probe: ServerProbe;
  readonly timeoutMs: number | undefined;
  readonly signal: AbortSignal;
}

/**
 * Sends the write through one server, and rejects unless a quorum commits it. The role that the server reports would
 * not be enough, because a partitioned server keeps its role for a while.
 */
export async function sendTestWrite(address: Address, options: WriteOptions): Promise<TestWrite> {
  const { connection, probe, timeoutMs = DEFAULT_TIMEOUT_MS, signal } = options;
  const status = parseServerStatus(await connection.probe(address, 'srvr', { timeoutMs, signal }));
  if (status.mode === null) throw new ZkdError('zookeeper-unavailable', 'It is not part of a quorum');
  const { session } = await probe.roundTrip(address, { timeoutMs, signal });
  if (!session) throw new ZkdError('zookeeper-unavailable', 'It did not get a test write committed');
  return { status, session: session.id, memberId: Number(session.id >> 56n) };
}

/** Gives access to the live tree, against which the doctor checks what logs and old volumes suggest. */
import { limitOf } from '../../../servers/access/index.js';
import { findClueIn, type DataClue } from '../../../servers/client-log/index.js';
import { formatServer, unlessMissing, type ZooKeeperSession } from '../../../zookeeper/index.js';
import type { DoctorRequest } from '../examine/request.js';
import type { Facts } from '../facts.js';
import { isAvailable } from '../members.js';

export interface LiveTree extends DoctorRequest {
  /** The time limit for reading logs or volumes. */
  readonly limitMs: number;
  /** The session has no chroot. Returns undefined if no server serves, or if a request fails. */
  readonly withSession: <T>(work: (session: ZooKeeperSession) => Promise<T>) => Promise<T | undefined>;
}

const READ_LIMIT_MS = 10_000;

export function reachLiveTree({ servers }: Facts, request: DoctorRequest): LiveTree {
  const { connection, signal } = request;
  const names = servers.filter(isAvailable).map(({ name }) => name);
  const address = connection.addresses.find((each) => names.includes(formatServer(each))) ?? connection.addresses[0];
  return {
    ...request,
    limitMs: limitOf(connection.accessOptions, READ_LIMIT_MS),
    withSession: async (work) =>
      address && names.length > 0 ? connection.withProbeSession(address, { signal }, work) : undefined,
  };
}

export async function hasLiveClue(path: string, clue: DataClue, session: ZooKeeperSession): Promise<boolean> {
  const { data } = (await unlessMissing(session.get(path))) ?? {};
  return Boolean(data && findClueIn(path, data, [clue]));
}

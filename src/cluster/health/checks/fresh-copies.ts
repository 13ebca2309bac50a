/**
 * Finds the members that have received a full snapshot from a leader since all members last had the same data. Such a
 * "fresh copy" agrees with that leader whether or not its data is correct, so it is not an independent vote.
 */
import type { Engine } from '../../../engine/index.js';
import { readProgress } from './late-starters.js';
import type { MemberView } from '../member-view.js';
import type { EnsembleView } from '../view.js';
import { logIgnoredError } from '../../../runtime/ignore-error.js';
import { parseSnapshotSync } from '../../../servers/server-log/index.js';

export async function markFreshCopies(engine: Engine, view: EnsembleView): Promise<EnsembleView> {
  const { record } = view.observed;
  const progress = record && (await readProgress(engine, record));
  const agreedZxid = BigInt(progress?.agreedZxid ?? 0);
  const markMember = async (member: MemberView): Promise<MemberView> => {
    const copiedZxid = member.observed && (await findLastCopy(engine, member.observed.container.id));
    return copiedZxid !== undefined && copiedZxid >= agreedZxid ? { ...member, isFreshCopy: true } : member;
  };
  return { ...view, members: await Promise.all(view.members.map(markMember)) };
}

/** Returns the zxid of the last snapshot that the server has received, as far as its log can be read. */
async function findLastCopy(engine: Engine, container: string): Promise<bigint | undefined> {
  let zxid: bigint | undefined;
  try {
    for await (const { line } of engine.logs(container)) zxid = parseSnapshotSync(line) ?? zxid;
  } catch (error) {
    logIgnoredError('Some logging drivers do not support reading', error);
  }
  return zxid;
}

/** Walks the whole tree for `--deep`. */
import { isReserved, walk } from '../../znodes/index.js';
import { hasExhaustedCounter, nodeName, readNextSequence, type ZooKeeperSession } from '../../zookeeper/index.js';
import type { Peak, TreeFacts } from './facts.js';

/** Returns the size of a string in ZooKeeper's protocol, which includes a length prefix. */
export const wireBytes = (text: string): number => 4 + Buffer.byteLength(text);

const maxPeak = (peak: Peak, path: string, value: number): Peak => (value > peak.value ? { path, value } : peak);

export async function surveyTree(session: ZooKeeperSession, signal: AbortSignal): Promise<TreeFacts> {
  const noPeak: Peak = { path: '/', value: 0 };
  const facts = {
    bytes: 0,
    largestData: noPeak,
    largestList: noPeak,
    highestCounter: noPeak,
    exhaustedParents: new Array<string>(),
    largestSubtree: noPeak,
    ephemeralBytes: new Map<string, number>(),
    isComplete: true,
  };
  /** The current znode and its ancestors, by depth. */
  const ancestors: { readonly path: string; listBytes: number; nodes: number }[] = [];
  for await (const { path, depth, stat, isDenied } of walk(session, '/', { signal })) {
    ancestors[depth] = { path, listBytes: 0, nodes: 0 };
    const parent = ancestors[depth - 1];
    const topLevel = ancestors[1];
    if (parent) {
      parent.listBytes += wireBytes(nodeName(path));
      facts.largestList = maxPeak(facts.largestList, parent.path, parent.listBytes);
    }
    if (topLevel) {
      topLevel.nodes += 1;
      facts.largestSubtree = maxPeak(facts.largestSubtree, topLevel.path, topLevel.nodes);
    }
    facts.isComplete &&= !isDenied;
    if (!stat || isReserved(path, { chroot: null, isKeeper: session.isKeeper })) continue;
    const { dataLength, version, ephemeralOwner: owner } = stat;
    facts.bytes += dataLength;
    facts.largestData = maxPeak(facts.largestData, path, dataLength);
    if (hasExhaustedCounter(stat)) facts.exhaustedParents.push(path);
    const nextSequence = await readNextSequence(session, path, stat);
    facts.highestCounter = maxPeak(facts.highestCounter, path, Math.max(version >>> 0, nextSequence));
    if (owner) facts.ephemeralBytes.set(owner, (facts.ephemeralBytes.get(owner) ?? 0) + wireBytes(path));
  }
  return facts;
}

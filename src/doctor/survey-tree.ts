/** Walks the whole tree for `--deep`. */
import { isReserved, walk } from '../znodes/index.js';
import { hasExhaustedCounter, nextSequenceOf, nodeName, type ZooKeeperSession } from '../zookeeper/index.js';
import type { Peak, TreeFacts } from './facts.js';

/** As ZooKeeper sends a text: with its length. */
export const wireBytes = (text: string): number => 4 + Buffer.byteLength(text);

const higher = (peak: Peak, path: string, value: number): Peak => (value > peak.value ? { path, value } : peak);

export async function surveyTree(
  session: ZooKeeperSession,
  signal: AbortSignal,
  onProgress: (nodes: number) => void,
): Promise<TreeFacts> {
  const none: Peak = { path: '/', value: 0 };
  const facts = {
    bytes: 0,
    largestData: none,
    largestList: none,
    highestCounter: none,
    exhaustedParents: new Array<string>(),
    largestSubtree: none,
    ephemeralBytes: new Map<string, number>(),
    isWhole: true,
  };
  /** The znodes above the one that is read, by their depth. */
  const above: { readonly path: string; listBytes: number; nodes: number }[] = [];
  let nodes = 0;
  for await (const { path, depth, stat, isDenied } of walk(session, '/', { signal })) {
    if ((nodes += 1) % 1000 === 0) onProgress(nodes);
    above[depth] = { path, listBytes: 0, nodes: 0 };
    const parent = above[depth - 1];
    const top = above[1];
    if (parent)
      facts.largestList = higher(facts.largestList, parent.path, (parent.listBytes += wireBytes(nodeName(path))));
    if (top) facts.largestSubtree = higher(facts.largestSubtree, top.path, (top.nodes += 1));
    facts.isWhole &&= !isDenied;
    if (!stat || isReserved(path, null)) continue;
    const { dataLength, version, ephemeralOwner: owner } = stat;
    facts.bytes += dataLength;
    facts.largestData = higher(facts.largestData, path, dataLength);
    if (hasExhaustedCounter(stat)) facts.exhaustedParents.push(path);
    facts.highestCounter = higher(facts.highestCounter, path, Math.max(version >>> 0, nextSequenceOf(stat)));
    if (owner) facts.ephemeralBytes.set(owner, (facts.ephemeralBytes.get(owner) ?? 0) + wireBytes(path));
  }
  onProgress(nodes);
  return facts;
}

/** Counts in advance what the conversion of a YAML document copies. A few aliases can multiply that without limit. */
import type * as Yaml from 'yaml';

/** A long text counts as one node for each so many characters. */
const CHARACTERS_PER_NODE = 100;

/**
 * Returns the number of nodes that are copied for the merge key `<<`, or to turn a key that is no scalar into text. It
 * is infinite if such a node contains itself.
 */
export function countCopiedNodes(yaml: typeof Yaml, root: unknown): number {
  const { isAlias, isCollection, isNode, isPair, isScalar } = yaml;
  const sizesByAnchor = new Map<string, number>();
  let copiedCount = 0;
  const measurePair = ({ key, value }: Yaml.Pair): number => {
    const keySize = measure(key);
    const valueSize = measure(value);
    if (!isScalar(key)) copiedCount += keySize;
    else if (key.source === '<<' || typeof key.value === 'symbol') copiedCount += valueSize;
    return keySize + valueSize;
  };
  const measure = (node: unknown): number => {
    if (isAlias(node)) return sizesByAnchor.get(node.source) ?? 0;
    if (isPair(node)) return measurePair(node);
    if (!isNode(node)) return 0;
    if (node.anchor !== undefined) sizesByAnchor.set(node.anchor, Infinity);
    const items: readonly unknown[] = isCollection(node) ? node.items : [];
    const textLength = isScalar(node) ? (node.source?.length ?? 0) : 0;
    const size = items.reduce<number>((sum, item) => sum + measure(item), 1 + textLength / CHARACTERS_PER_NODE);
    if (node.anchor !== undefined) sizesByAnchor.set(node.anchor, size);
    return size;
  };
  measure(root);
  return copiedCount;
}

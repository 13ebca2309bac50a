/** Draws a tree of znodes. */
import type { TreeView, TreeViewNode } from '../../../znodes/index.js';
import type { Style } from '../../terminal/style.js';
import { formatCount } from '../../../runtime/text/plural.js';
import { urlDecodePath } from '../../../runtime/text/url-decode.js';

/** Formats the size, kind and owner of a znode. Nothing is shown for an empty, persistent znode. */
function renderAttributes({ kind, ttlMs, ephemeralOwner, dataLength, isDenied }: TreeViewNode, style: Style): string {
  const attributes: string[] = [];
  if (dataLength > 0) attributes.push(style.faint(formatCount(dataLength, 'byte')));
  if (kind !== 'persistent') {
    const ttl = ttlMs === null ? '' : ` ${ttlMs}ms`;
    const owner = ephemeralOwner === null ? '' : ` ${ephemeralOwner}`;
    attributes.push(style.warning(`${kind}${ttl}${owner}`));
  }
  if (isDenied) attributes.push(style.bad('denied'));
  return attributes.map((attribute) => `  ${attribute}`).join('');
}

/** Draws the tree, and shows where nodes were omitted. The last line counts the shown and the omitted nodes. */
export function renderTree({ root, nodes, leftOut }: TreeView, style: Style): string[] {
  const rootPath = root.decodedName === undefined ? root.path : urlDecodePath(root.path);
  const lines = [`${style.strong(rootPath)}${renderAttributes(root, style)}`];
  const draw = (node: TreeViewNode, indent: string): void => {
    const hasOmitted = node.leftOut > 0;
    for (const [index, child] of node.children.entries()) {
      const isLast = !hasOmitted && index === node.children.length - 1;
      lines.push(
        `${indent}${isLast ? '└─' : '├─'} ${child.decodedName ?? child.name}${renderAttributes(child, style)}`,
      );
      draw(child, `${indent}${isLast ? '   ' : '│  '}`);
    }
    if (hasOmitted) lines.push(`${indent}└─ ${style.faint(`(${node.leftOut} more)`)}`);
  };
  draw(root, '');
  const omitted = leftOut > 0 ? `, ${leftOut} omitted along with their descendants` : '';
  return [...lines, '', `${formatCount(nodes, 'znode')}${omitted}`];
}

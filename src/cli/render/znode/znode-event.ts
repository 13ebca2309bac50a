/**
 * Formats changes of znodes: as a line for people, as a JSON document, and as the input of a command that runs for each
 * change.
 */
import type { ZnodeEvent } from '../../../znodes/index.js';
import type { Style } from '../../terminal/style.js';
import { changeLabel } from '../common/change-colours.js';
import { listPaths } from './znode.js';
import { formatCount } from '../../../runtime/text/plural.js';

/** Returns the JSON document of an event, with the names of the children if they have changed. */
export const eventDocument = ({ type, path, time, zxid, children }: ZnodeEvent): object => ({
  type,
  path,
  time,
  ...(zxid !== null && { zxid }),
  ...(children !== null && { children }),
});

export function renderEvent(event: ZnodeEvent, style: Style): string {
  const { type, path, time } = event;
  return `${style.faint(time)} ${changeLabel(type, 8, style)} ${path}${style.faint(formatDetails(event))}`;
}

function formatDetails({ node, children, difference }: ZnodeEvent): string {
  if (node) return `  ${formatCount(node.data.length, 'byte')}, version ${node.stat.version}`;
  if (!children) return '';
  const { added = [], removed = [] } = difference ?? {};
  const parts = [formatCount(children.length, 'child', 'children')];
  if (added.length > 0) parts.push(`added ${listPaths(added)}`);
  if (removed.length > 0) parts.push(`removed ${listPaths(removed)}`);
  return `  ${parts.join('; ')}`;
}

/**
 * Returns the new state for the command's stdin: the data, the children's names (one per line), or nothing if the node
 * was deleted.
 */
export function stateBytes({ node, children }: ZnodeEvent): Uint8Array {
  if (node) return node.data;
  return Buffer.from((children ?? []).map((name) => `${name}\n`).join(''));
}

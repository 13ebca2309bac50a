/**
 * Formats changes of znodes: as a line for people, as a JSON document, and as the input of a command that runs for each
 * change.
 */
import type { ZnodeEvent } from '../../znodes/index.js';
import type { Style } from '../terminal/style.js';
import { changeLabel } from './change-colours.js';

/** Returns the JSON document of an event, with the names of the children if they have changed. */
export const eventDocument = ({ type, path, time, zxid, children }: ZnodeEvent): object => ({
  type,
  path,
  time,
  ...(zxid !== null && { zxid }),
  ...(children !== null && { children }),
});

export function renderEvent({ type, path, time, node, children }: ZnodeEvent, style: Style): string {
  const details = node
    ? `  ${node.data.length} bytes, version ${node.stat.version}`
    : children
      ? `  ${children.length} children`
      : '';
  return `${style.faint(time)} ${changeLabel(type, 8, style)} ${path}${style.faint(details)}`;
}

/**
 * Returns the new state for the command's stdin: the data, the children's names (one per line), or nothing if the node
 * was deleted.
 */
export function stateBytes({ node, children }: ZnodeEvent): Uint8Array {
  if (node) return node.data;
  return Buffer.from((children ?? []).map((name) => `${name}\n`).join(''));
}

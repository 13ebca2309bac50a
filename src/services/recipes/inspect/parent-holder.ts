/** Recognizes the lock under which this process was started. Pure. */
import { nodeName } from '../../../zookeeper/index.js';

/** Whether one of these znodes is the parent's. Their names are unique, and do not depend on the chroot. */
export function includesParentNode(nodes: readonly string[], env: NodeJS.ProcessEnv): boolean {
  const parentNode = env['ZKD_LOCK_NODE'];
  return parentNode !== undefined && nodes.some((node) => nodeName(node) === nodeName(parentNode));
}

export const describeParentHolder = (path: string): string =>
  `"${path}" is held by the zkd command that started this one, so they may be waiting for each other`;

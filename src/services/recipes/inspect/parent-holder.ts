/** Recognizes the lock under which this process was started. */
import { isDaemonOfCommand } from '../../../runtime/process/tree-mark.js';
import { nodeName } from '../../../zookeeper/index.js';

/** Whether one of these znodes is the parent's. Their names are unique, and do not depend on the chroot. */
export function includesParentNode(nodes: readonly string[], env: NodeJS.ProcessEnv): boolean {
  const parentNode = env['ZKD_LOCK_NODE'];
  return parentNode !== undefined && nodes.some((node) => nodeName(node) === nodeName(parentNode));
}

/**
 * Returns the session that holds the parent's lock. Returns undefined if the process runs under no lock, or is a
 * daemon, for which the parent does not wait.
 */
export function findOuterSession(env: NodeJS.ProcessEnv, pid: number = process.pid): string | undefined {
  const session = /^0x[0-9a-f]{1,16}$/.exec(env['ZKD_SESSION'] ?? '')?.[0];
  return session === undefined || isDaemonOfCommand(pid) ? undefined : session;
}

export const describeParentHolder = (path: string): string =>
  `"${path}" is held by the zkd command that started this one, so they may be waiting for each other`;

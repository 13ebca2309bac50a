/** Explains why kubectl cannot reach a part of a server. Pure. */
import { hasReason, ZkdError } from '../../errors.js';
import { Unavailable } from '../access/index.js';
import type { LostNode } from './lost-node.js';

export function onLostNode({ name, cause: reason }: LostNode): Unavailable {
  const cause = new ZkdError('zookeeper-unavailable', `The server cannot be read: ${reason}`, {
    details: { reason: 'kube-node-unreachable' },
  });
  return new Unavailable(reason, { cause, machine: { kind: 'node', name } });
}

/** Converts an error of kubectl about a pod. Any other error, such as an interruption, is thrown again. */
export function toUnavailable(cause: unknown): Unavailable {
  if (!(cause instanceof ZkdError) || cause.code === 'interrupted' || cause.code === 'terminated') throw cause;
  if (hasReason(cause, 'kube-not-found')) return new Unavailable('its pod does not exist', { cause });
  if (hasReason(cause, 'kube-not-running')) return new Unavailable('its container is not running', { cause });
  if (!hasReason(cause, 'kube-forbidden')) return new Unavailable(cause.message, { cause });
  const reason = `requires the Kubernetes permission "${String(cause.details['permission'])}"`;
  return new Unavailable(reason, { fix: String(cause.suggestions[0]), cause });
}

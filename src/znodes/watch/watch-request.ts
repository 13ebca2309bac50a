/** The request, the callbacks and the events of a watch. */
import type { NodeData, SessionSource } from '../../zookeeper/index.js';

export interface ZnodeEvent {
  readonly type: 'created' | 'changed' | 'deleted' | 'children';
  readonly path: string;
  /** When the change was seen: ISO 8601, UTC. */
  readonly time: string;
  /** The zxid of the change, if the node's state contains it; null for `deleted`. */
  readonly zxid: string | null;
  /** The new state; null for `deleted` and `children`. */
  readonly node: NodeData | null;
  /** The new names of the children; null except for `children`. */
  readonly children: readonly string[] | null;
}

export interface WatchRequest {
  readonly path: string;
  /** Whether to watch all nodes below it, too. Events of the type `children` occur only if not. */
  readonly recursive: boolean;
  /** Report what exists at the start as created, before `onStart` is called. */
  readonly fromStart?: boolean;
  /** Which nodes below the root to watch; must be true for their parents, too. For `recursive`. */
  readonly shouldWatch?: ((path: string) => boolean) | undefined;
}

export interface WatchContext extends SessionSource {
  /** Called once, when no later change can be missed, with whether the node exists. */
  readonly onStart?: (isThere: boolean) => void;
  /** Called for a node without read permission. Nodes below it are not watched. */
  readonly onDenied?: (path: string) => void;
  /**
   * Called when such a node is gone or has become readable. A changed ACL triggers no watch, so this is noticed only
   * when the node's parent gets or loses a child.
   */
  readonly onNoLongerDenied?: (path: string) => void;
}

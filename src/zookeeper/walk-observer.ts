/**
 * Lets the owner of a session observe every walk of a tree that uses it. So a command shows the progress of a walk
 * without passing a callback through the modules between them.
 */
import type { ZooKeeperSession } from './port.js';

export interface RunningWalk {
  readonly root: string;
  /** Whether the walk has a limit on its depth or width. */
  readonly isLimited: boolean;
  /** The number of znodes so far. */
  readonly nodes: number;
}

export interface WalkListener {
  /** Called once, when the walk has read a thousand znodes. */
  readonly onLarge: () => void;
  /** Called when the walk ends, for whatever reason. */
  readonly onEnd: () => void;
}

/** Called when a walk starts. */
export type WalkObserver = (walk: RunningWalk) => WalkListener | undefined;

const observers = new WeakMap<ZooKeeperSession, WalkObserver>();

export function observeWalks(session: ZooKeeperSession, observer: WalkObserver): void {
  observers.set(session, observer);
}

export const findWalkObserver = (session: ZooKeeperSession): WalkObserver | undefined => observers.get(session);

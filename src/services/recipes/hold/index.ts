/** What a job needs to run its container under a lock. The module's own index loads most of this only on demand. */
export type { AcquiredLock } from './acquire.js';
export {
  awaitNotRunning,
  checkLeaderContainer,
  createContainerWork,
  failedToStart,
  startContainerWork,
  type ContainerRequest,
} from './container-work.js';
export type { GuardedWork, HolderVariables, StartedWork } from './guarded-work.js';
export type { HolderContext } from './holder-context.js';
export { lockLostError } from './lost-error.js';
export { SignalForwarder } from './run-holding.js';
export { runWithLock } from './run-with-lock.js';
export type { LockRequest } from './take-lock.js';
export { useLock } from './use-lock.js';

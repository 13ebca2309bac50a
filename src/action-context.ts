import type { Engine } from './engine/index.js';
import type { StepObserver } from './runtime/step-observer.js';
import type { ServerProbe } from './zookeeper/index.js';

/** What a module needs to act on containers and servers. The base command builds it, and modules pick from it. */
export interface ActionContext {
  readonly engine: Engine;
  readonly probe: ServerProbe;
  readonly observer: StepObserver;
  readonly signal: AbortSignal;
}

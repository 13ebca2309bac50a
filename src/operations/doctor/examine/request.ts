/** What the doctor is asked to examine. */
import type { ActionContext } from '../../../action-context.js';
import type { Connection, InspectorOptions } from '../../../servers/connection/index.js';
import type { ServerProbe, WalkObserver } from '../../../zookeeper/index.js';

export interface DoctorRequest extends InspectorOptions {
  readonly connection: Connection;
  /** Set if zkd manages the ensemble. */
  readonly own: (Pick<ActionContext, 'engine'> & { readonly name: string }) | undefined;
  /** Observes the walk of the whole tree. If it is undefined, the tree is not read. */
  readonly treeObserver: WalkObserver | undefined;
  readonly probe: ServerProbe;
  readonly signal: AbortSignal;
}

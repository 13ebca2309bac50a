/** The settings and connections that `zkd ui` passes to the server of the web UI. */
import type { ConnectedSession, Connection, InspectorOptions } from '../servers/connection/index.js';
import type { StatusResult } from '../cluster/index.js';
import type { Engine } from '../engine/index.js';
import type { HistoryOrigin } from '../operations/data/index.js';
import type { Suggestion } from '../runtime/text/suggestion.js';
import type { SelectedRegistry } from '../services/registry/index.js';
import type { ServicesStatus } from '../services/status/index.js';
import type { ServerProbe, ZooKeeperSession } from '../zookeeper/index.js';

/** Checks the services as `cluster status --services` does. Its sessions have no filter but that of `wrapSession`. */
export type ServicesCheck = (
  members: StatusResult,
  wrapSession: (session: ZooKeeperSession) => ZooKeeperSession,
  signal: AbortSignal,
) => Promise<StatusResult & ServicesStatus<string>>;

export interface UiContext {
  /** The ensemble's name, the remote's name, or the connection string. */
  readonly name: string;
  /** The ensemble's name and engine, if zkd manages it. */
  readonly managedCluster: { readonly name: string; readonly engine: Engine } | undefined;
  readonly mayWrite: boolean;
  /** Whether each change has to be confirmed with the name. */
  readonly isProtected: boolean;
  readonly showsSecrets: boolean;
  /** The parent znode of the services. */
  readonly registry: string;
  readonly probe: ServerProbe;
  readonly inspectorOptions: InspectorOptions;
  readonly engine: () => Promise<Engine>;
  /** Returns what identifies this ZooKeeper as the owner of containers. */
  readonly identify: (engine: Engine) => Promise<SelectedRegistry>;
  /** The sessions of `connection` and `connect` hide secrets: see `secret-filter.ts`. */
  readonly connection: () => Promise<Connection>;
  readonly connect: () => Promise<ConnectedSession>;
  /** Undefined unless the target is the name of a managed ensemble. */
  readonly checkServices: ServicesCheck | undefined;
  /** Returns where the snapshots and logs are. */
  readonly findDataOrigin: () => Promise<HistoryOrigin>;
  /** Renders suggested commands with the flags that select this ensemble. */
  readonly renderSuggestions: (commands: readonly Suggestion[]) => string[];
  /** Aborts when `zkd ui` stops. */
  readonly stopSignal: AbortSignal;
  /** Prints the outcome of a change in the terminal, because the tab that has started it may be closed by then. */
  readonly report: (text: string) => void;
}

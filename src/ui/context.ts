/** The settings and connections that `zkd ui` passes to the server of the web UI. */
import type { ConnectedSession, Connection, InspectorOptions } from '../connection/index.js';
import type { Engine } from '../engine/index.js';
import type { Suggestion } from '../runtime/text/suggestion.js';
import type { ServerProbe } from '../zookeeper/index.js';

export interface UiContext {
  /** The ensemble's name, or its connection string. */
  readonly name: string;
  /** The ensemble's name and engine, if zkd manages it. */
  readonly managedCluster: { readonly name: string; readonly engine: Engine } | undefined;
  readonly mayWrite: boolean;
  readonly showsSecrets: boolean;
  /** The parent znode of the services. */
  readonly registry: string;
  readonly probe: ServerProbe;
  readonly inspectorOptions: InspectorOptions;
  readonly engine: () => Promise<Engine>;
  readonly connection: () => Promise<Connection>;
  readonly connect: () => Promise<ConnectedSession>;
  /** Renders suggested commands with the flags that select this ensemble. */
  readonly renderSuggestions: (commands: readonly Suggestion[]) => string[];
}

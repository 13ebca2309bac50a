/** What the server of the page works with. The command provides it. */
import type { ConnectedSession, Connection, InspectorOptions } from '../connection/index.js';
import type { Engine } from '../engine/index.js';
import type { Suggestion } from '../runtime/text/suggestion.js';
import type { ServerProbe } from '../zookeeper/index.js';

export interface UiContext {
  /** The ensemble's name, or its connection string. */
  readonly name: string;
  /** Set for an ensemble of zkd. */
  readonly own: { readonly name: string; readonly engine: Engine } | undefined;
  readonly mayWrite: boolean;
  readonly showsSecrets: boolean;
  /** The parent znode of the services. */
  readonly registry: string;
  readonly probe: ServerProbe;
  readonly inspectorOptions: InspectorOptions;
  readonly engine: () => Promise<Engine>;
  readonly connection: () => Promise<Connection>;
  readonly connect: () => Promise<ConnectedSession>;
  /** Completes commands, so that they work on the same ensemble. */
  readonly renderSuggestions: (commands: readonly Suggestion[]) => string[];
}

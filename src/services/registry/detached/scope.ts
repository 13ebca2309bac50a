/** Decides whether a detached agent is the one for the selected target, engine and root. */
import type { Engine } from '../../../engine/index.js';
import { hasCode } from '../../../errors.js';
import { digest } from '../../../runtime/digest.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import { sharesServer, type ServerAddress } from '../../../zookeeper/index.js';

interface EngineKey {
  /** Undefined if the engine does not respond. */
  readonly id?: string;
  /** A digest of the engine's URL. */
  readonly endpoint: string;
}

export interface AgentScope {
  readonly engine: EngineKey;
  readonly root: string;
  readonly chroot: string | null;
  /** The name of the managed ensemble. */
  readonly cluster?: string;
  /** A digest of the remote's name, the Kubernetes workload or the tunnel. */
  readonly route?: string;
  /** The value of `--docker`, which still identifies the agent when those containers are gone. */
  readonly docker?: string;
  /** A digest of the folder of `--docker .`, which no longer leads to a project when its containers are gone. */
  readonly folder?: string;
  /** A digest of `--kube` and `--kube-context`, which still identifies the agent when that workload is gone. */
  readonly kube?: string;
  /** The servers, if a connection string or `--docker` has selected them. */
  readonly servers?: readonly ServerAddress[];
}

export async function identifyEngine(engine: Engine): Promise<EngineKey> {
  const only = (error: unknown): boolean => hasCode(error, 'engine-unavailable');
  const identity = await engine.identify().catch(ignoreError('The URL also identifies the engine', { only }));
  return { id: identity?.id, endpoint: digest(engine.endpoint.url) };
}

export const isOnEngine = ({ engine }: AgentScope, { id, endpoint }: EngineKey): boolean =>
  engine.endpoint === endpoint || (id !== undefined && engine.id === id);

/** Returns whether an agent is in the selected scope. A scope without a target selects every managed ensemble. */
export function isSelected(agent: AgentScope, selected: AgentScope): boolean {
  if (!isOnEngine(agent, selected.engine) || agent.route !== selected.route) return false;
  if (agent.root !== selected.root || agent.chroot !== selected.chroot) return false;
  if (agent.cluster !== undefined && selected.cluster !== undefined) return agent.cluster === selected.cluster;
  if (selected.docker !== undefined && selected.docker === agent.docker) return true;
  if (selected.docker === undefined && selected.folder !== undefined) return selected.folder === agent.folder;
  if (selected.servers) return sharesServer(agent.servers ?? [], selected.servers);
  return selected.route !== undefined || agent.cluster !== undefined;
}

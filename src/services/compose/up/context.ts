/** What `compose up` works with. */
import type { EndpointOptions } from '../../../engine/index.js';
import type { PullPolicy } from '../../../engine/images/index.js';
import type { UpOptions } from '../../balancer/index.js';
import type { ConfigurationFile } from '../../configuration/index.js';
import type { DeploymentContext } from '../../deployment/index.js';
import type { HolderContext } from '../../recipes/index.js';
import { labelledService } from '../../registry/index.js';
import type { Compose, Project, ProjectService } from '../project/index.js';
import type { ProjectZooKeeper } from '../zookeeper/index.js';

export interface ProjectUpRequest {
  readonly project: Project;
  readonly compose: Compose;
  readonly zookeeper: ProjectZooKeeper;
  /** The content of the file in `x-zkd.config`. */
  readonly keys: ConfigurationFile | undefined;
  readonly configurationRoot: string;
  readonly builds: boolean;
  /** When the images of balancers are pulled. Compose's file decides that for those of the services. */
  readonly pull: PullPolicy;
  readonly removesOrphans: boolean;
  /** The declaration of this process, which is recorded with its changes. */
  readonly declaration: Buffer;
}

export type KeysRequest = Pick<ProjectUpRequest, 'keys' | 'configurationRoot' | 'declaration'>;

export interface BalancerContext extends DeploymentContext {
  readonly registry: UpOptions['registry'];
}

export interface ProjectUpContext extends BalancerContext {
  readonly engineOptions: EndpointOptions;
  /** Returns a holder with sessions of its own, because the release of a lock closes them. */
  readonly createHolder: () => HolderContext;
  readonly ensureAgent: () => Promise<unknown>;
}

/** Lists the active services except for the file's own ZooKeeper, which has been started before. */
export function listApplications({ project, zookeeper }: ProjectUpRequest): ProjectService[] {
  const servers = zookeeper.kind === 'service' ? zookeeper.services : [];
  return project.services.filter(({ name }) => !servers.includes(name));
}

/** Returns the name in the registry to which the balancer and the deliveries of a service refer. */
export function registeredNameOf({ labels, registeredNames }: ProjectService): string | undefined {
  return registeredNames.find((name) => name === labelledService(labels)) ?? registeredNames[0];
}

/** What zkd does with the containers of one service. */
import type { StartFilesPlan } from '../../configuration/index.js';
import type { DeploymentContext } from '../../deployment/index.js';
import type { Compose, Project, ProjectService } from '../project/index.js';

export interface ServicePlan {
  readonly service: string;
  /** `replace` works one replica at a time. `recreate` leaves the service to compose, which stops all replicas. */
  readonly action: 'none' | 'create' | 'start' | 'scale' | 'replace' | 'recreate';
  /** A clause about the service, such as "its image has changed". */
  readonly reason: string;
  /** Whether the service is unavailable for a time, and has no rollback. */
  readonly isInterrupted: boolean;
  readonly steps: readonly string[];
}

export interface ServiceInput {
  readonly project: Project;
  readonly compose: Compose;
  /** The files that each container gets before it starts. */
  readonly startFiles?: StartFilesPlan;
}

/** What the steps for one service work with. */
export interface ServiceRun extends ServiceInput {
  readonly service: ProjectService;
  readonly context: DeploymentContext;
}

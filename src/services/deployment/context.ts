/** What the steps of a rollout, a restart or a removal work with. */
import type { ServingContext } from '../serving/index.js';

export interface DeploymentContext extends ServingContext {
  /** Whether the work is only planned, so that it must not even create a temporary container. */
  readonly isPreview?: boolean;
  /** What new containers need to reach the ensemble. Only a rollout on an ensemble that zkd manages has it. */
  readonly access?: { readonly connect: string; readonly caCertificate: string | undefined };
}

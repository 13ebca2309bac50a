/** Defines what a command gives to `up`: the engine, its prompts and its hooks. */
import type { ActionContext } from '../../action-context.js';
import type { ImageChoice } from '../../engine/images/index.js';
import type { Downgrade } from '../model/image-version.js';
import type { RefusedPorts } from '../placement/port-choice.js';

export interface UpContext extends ActionContext {
  /** Asks the user for confirmation; undefined if that is not possible. */
  readonly confirm?: (message: string) => Promise<boolean>;
  /** Gives the user time to react to a warning about an application; undefined if nobody is watching. */
  readonly allowCancelling?: () => Promise<void>;
  /** Shows the plan before the first question. */
  readonly showPlan?: (steps: readonly string[]) => void;
  /**
   * Called while `up` plans a change to an older release. Rejects if that release cannot read the data. A command
   * without it cannot finish an interrupted downgrade.
   */
  readonly planDowngrade?: (downgrade: Downgrade) => Promise<void>;
  /** Called after all checks and questions, before the first change. Called again if `up` plans again. */
  readonly beforeChange?: () => Promise<void>;
}

/** The choices of earlier rounds that a plan has to respect. */
export interface EarlierChoices {
  /** The image that an earlier plan chose. It is reused, so that it is not pulled twice and cannot change. */
  readonly image?: ImageChoice;
  /** The ports that the engine has rejected. */
  readonly refusedPorts?: RefusedPorts;
}

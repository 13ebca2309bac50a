/** The context of `up` and `run`: the engine, the user, and what earlier attempts have found. */
import type { ActionContext } from '../../action-context.js';
import { hasReason, messageOf, ZkdError } from '../../errors.js';
import type { ImageChoice } from '../../images/index.js';
import type { ChangeOptions } from '../../runtime/change.js';
import type { RefusedPorts } from '../placement/port-choice.js';
import type { Consequence } from '../plan/consequence.js';
import type { UpRequest } from '../plan/up-request.js';

/** Data that the members of a new ensemble begin with. */
export interface MemberData {
  /** Marks the containers, so that members with data can be told from others. */
  readonly id: string;
  /**
   * Writes the data into these containers, when all are configured and before the first one starts. Called again if all
   * are created again, with other ports.
   */
  write(containerIds: readonly string[]): Promise<void>;
}

export interface UpContext extends ActionContext {
  /** Asks the user for confirmation; undefined if that is not possible. */
  readonly confirm?: ((message: string) => Promise<boolean>) | undefined;
  /** Shows the plan before the first question. */
  readonly showPlan?: ((steps: readonly string[]) => void) | undefined;
  /** Set once `up` has begun its changes: the consequences that the user has confirmed. */
  readonly confirmed?: readonly Consequence[] | undefined;
  /** The image of an earlier plan of the same command, so that it stays the same and is not pulled twice. */
  readonly plannedImage?: ImageChoice | undefined;
  /** Called after all checks and questions, before the first change. Called again if `up` plans again. */
  readonly beforeChange?: () => Promise<void>;
  /** Set by `user add`: the members' certificates have to name the addresses in the user's files. */
  readonly writesUserFiles?: boolean;
  /** Set by a restore, which has created its mark before. */
  readonly data?: MemberData | undefined;
  /** Set when zkd tries again with other ports. */
  readonly refusedPorts?: RefusedPorts;
}

export const changeOptionsOf = ({ dryRun, yes }: UpRequest, { confirm, showPlan }: UpContext): ChangeOptions => ({
  dryRun,
  yes,
  confirm,
  // The result of a dry run contains the plan, and so does the progress of a change that is confirmed already.
  show: dryRun || yes || !confirm ? undefined : showPlan,
});

/**
 * What to try again with if the engine has refused a port that seemed free: another zkd was faster, or a program on the
 * engine's machine has it. Undefined after other errors, and if the port was refused before.
 */
export function contextForPortRetry(error: unknown, context: UpContext): UpContext | undefined {
  if (!(error instanceof ZkdError) || !hasReason(error, 'port-taken')) return undefined;
  const { port } = error.details;
  const refused = context.refusedPorts ?? new Set();
  if (typeof port !== 'number' || refused.has(port)) return undefined;
  return { ...context, refusedPorts: new Set([...refused, port]) };
}

export const warnAboutPortRetry = (error: unknown, { observer }: UpContext): void =>
  observer.warn(`${messageOf(error).split('\n')[0]}; trying other ports`);

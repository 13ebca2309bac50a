/** The request and the context of `up` and `run`. */
import type { ChangeOptions } from '../../runtime/change.js';
import { hasReason, messageOf, ZkdError } from '../../errors.js';
import { cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import type { UserCertificate } from '../model/security.js';
import type { RefusedPorts } from '../placement/port-choice.js';
import type { GivenSettings } from '../model/settings.js';
import type { ActionContext } from '../../action-context.js';
import type { PullPolicy, ImageChoice } from '../../images/index.js';

export interface UpRequest {
  readonly name: string;
  readonly mode: 'up' | 'run';
  readonly given: GivenSettings;
  /** The first port of a new ensemble if none is given and these ports are free; 2181 if absent. */
  readonly usualPort?: number | undefined;
  readonly pull: PullPolicy;
  readonly wait: boolean;
  readonly timeoutMs: number;
  readonly keepOnFailure: boolean;
  readonly acceptDataLoss: boolean;
  readonly dryRun: boolean;
  /** Confirms all questions in advance. */
  readonly yes: boolean;
  /** For a new ensemble: the process with which it is to end. */
  readonly owner?: string;
  /** Members whose data is set aside, so that they get that of the others. */
  readonly rebuild?: readonly number[] | undefined;
  /** A secure ensemble keeps accepting plain clients. */
  readonly allowPlain?: boolean | undefined;
  /** Replaces the CA and the super user's password of a secure ensemble. */
  readonly rotateKeys?: boolean | undefined;
  /** Changes the users of a secure ensemble. Called again if another zkd has changed them meanwhile. */
  readonly users?: (present: readonly UserCertificate[]) => readonly UserCertificate[];
  /** On a swarm: the member on the first host is replaced by a new one on the second. */
  readonly replaceHost?: { readonly from: string; readonly to: string } | undefined;
}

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
  readonly confirmed?: readonly string[] | undefined;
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
export function withoutPort(error: unknown, context: UpContext): UpContext | undefined {
  if (!(error instanceof ZkdError) || !hasReason(error, 'port-taken')) return undefined;
  const { port } = error.details;
  const refused = context.refusedPorts ?? new Set();
  if (typeof port !== 'number' || refused.has(port)) return undefined;
  return { ...context, refusedPorts: new Set([...refused, port]) };
}

/** Suggests the `up` that continues this one. Settings are saved first, but a change of the members is saved later. */
export function suggestContinuation({
  name,
  given,
  replaceHost,
}: Pick<UpRequest, 'name' | 'given' | 'replaceHost'>): Suggestion {
  if (replaceHost) return cmd`zkd cluster up ${name} --replace-host ${replaceHost.from}=${replaceHost.to}`;
  const size = given.size === undefined ? [] : ['--size', given.size];
  const observers = given.observers === undefined ? [] : ['--observers', given.observers];
  return cmd`zkd cluster up ${name} ${size} ${observers}`;
}

export const sayOtherPorts = (error: unknown, { observer }: UpContext): void =>
  observer.warn(`${messageOf(error).split('\n')[0]}; trying other ports`);

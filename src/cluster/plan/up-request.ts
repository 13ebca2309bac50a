/** The request of `up` and `run`. */
import { cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import type { EnsembleProject } from '../model/project.js';
import type { UserCertificate } from '../model/security.js';
import type { ExplicitSettings } from '../model/settings.js';
import type { PullPolicy } from '../../engine/images/index.js';

/** The switches that only other commands set, when they run `up` as one of their steps. */
export interface CallerOptions {
  /** Whether the consequences are printed as warnings, for a command whose use counts as consent. */
  readonly announcesConsequences?: boolean;
  /** Whether the rebuild is an attempt to save data that is only in memory. Its caller handles a rejection. */
  readonly isSavingData?: boolean;
  /** Whether it finishes a rescue or a restore, which no check of the files may reject. */
  readonly isRecovering?: boolean;
  /** Whether `user add` writes a user's files. The members' certificates must then include the addresses in them. */
  readonly writesUserFiles?: boolean;
}

export interface UpRequest {
  readonly name: string;
  readonly mode: 'up' | 'run';
  /** Whether a missing ensemble is an error. */
  readonly mustExist?: boolean;
  readonly explicitSettings: ExplicitSettings;
  /**
   * The port at which a new ensemble's ports start, if the user specifies none and they are free. The default is 2181.
   */
  readonly preferredPort?: number;
  readonly pull: PullPolicy;
  readonly wait: boolean;
  readonly timeoutMs: number;
  /** It is undefined for commands that have no `--keep-on-failure`, such as `rescue`. */
  readonly keepOnFailure?: boolean;
  readonly acceptDataLoss: boolean;
  readonly dryRun: boolean;
  /** Confirms all questions in advance. */
  readonly yes: boolean;
  /** The process that owns a new ensemble. The ensemble is removed after that process has exited. */
  readonly owner?: string;
  /** The compose project that a new ensemble belongs to. */
  readonly project?: EnsembleProject;
  /** The members whose data is set aside, so that they copy the data of the others. */
  readonly rebuild?: readonly number[];
  /** The member whose data the ensemble continues with in a recovery. It requires `acceptDataLoss`. */
  readonly fromMember?: number;
  /** The write that selects one branch of that member's data. */
  readonly fromBranch?: bigint;
  /** Whether an earlier stage has gone back to less data, so that a recovery has to follow. */
  readonly isRecoveryDue?: boolean;
  /** Whether a secure ensemble keeps accepting plain clients. */
  readonly allowPlain?: boolean;
  /** Whether the image may have an older minor release than the one that wrote the data. */
  readonly allowDowngrade?: boolean;
  /** Replaces the CA and the super user's password of a secure ensemble. */
  readonly rotateKeys?: boolean;
  /** Changes the users of a secure ensemble. It is called again if another zkd process has changed them since. */
  readonly users?: (present: readonly UserCertificate[]) => readonly UserCertificate[];
  /** The swarm host whose member is replaced, and the host for the new member. */
  readonly replaceHost?: { readonly from: string; readonly to: string };
  readonly caller?: CallerOptions;
}

/**
 * Suggests the `up` command that continues this one. The command repeats the flags of a resize, because the new size is
 * saved later than the other settings.
 */
export function suggestContinuation({
  name,
  explicitSettings,
  replaceHost,
}: Pick<UpRequest, 'name' | 'explicitSettings' | 'replaceHost'>): Suggestion {
  if (replaceHost) return cmd`zkd cluster up ${name} --replace-host ${replaceHost.from}=${replaceHost.to}`;
  const size = explicitSettings.size === undefined ? [] : ['--size', explicitSettings.size];
  const observers = explicitSettings.observers === undefined ? [] : ['--observers', explicitSettings.observers];
  return cmd`zkd cluster up ${name} ${size} ${observers}`;
}

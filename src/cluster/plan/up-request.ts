/** The request of `up` and `run`. */
import { cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import type { UserCertificate } from '../model/security.js';
import type { ExplicitSettings } from '../model/settings.js';
import type { PullPolicy } from '../../images/index.js';

export interface UpRequest {
  readonly name: string;
  readonly mode: 'up' | 'run';
  readonly explicitSettings: ExplicitSettings;
  /** The first port of a new ensemble if none is given and these ports are free; 2181 if absent. */
  readonly preferredPort?: number | undefined;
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

/** Suggests the `up` that continues this one. Settings are saved first, but a change of the members is saved later. */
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

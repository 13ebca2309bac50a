/** The request, context and result of `lb up`. */
import type { Labels } from '../../engine/index.js';
import type { AddressedRegistration, RivalAccess } from '../registry/index.js';
import type { Certificate } from './model/certificate.js';
import type { BalancerSummary } from './describe.js';
import type { DesiredPublication, FollowedRegistry, LiveSettings } from './model/settings.js';
import type { SyncOutcome } from './sync.js';
import type { ActionContext } from '../../action-context.js';

export interface UpRequest {
  readonly service: string;
  /** Name of the container. */
  readonly name: string;
  readonly registry: FollowedRegistry;
  readonly rivals?: RivalAccess;
  /** The compose project whose file describes the balancer. An omitted port or image then gets its default. */
  readonly project?: string;
  /** The labels that mark a balancer of a temporary ensemble. */
  readonly dependentLabels?: Labels;
  /**
   * The settings that the user has passed. The others keep their current value, or get the default in a new balancer.
   */
  readonly explicit: Partial<LiveSettings> & {
    readonly publish?: DesiredPublication;
    readonly network?: string;
    readonly image?: string;
  };
  /** The certificate that `explicit.certificate` describes, with its private key. */
  readonly certificate?: Certificate;
  /** The ensemble's own network, which is the default. If this is undefined, the user has to pass a network. */
  readonly network: string | undefined;
  readonly pull: 'missing' | 'always' | 'never';
  readonly timeoutMs: number;
  /** The ZooKeeper session timeout. Servers that disappear within this time may have a common cause. */
  readonly windowMs: number;
}

export interface UpContext extends Pick<ActionContext, 'engine' | 'signal' | 'observer'> {
  /** Reads the usable instances of the service, as currently registered. */
  readonly instances: () => Promise<readonly AddressedRegistration[]>;
}

export interface UpResult {
  readonly balancer: BalancerSummary;
  readonly changed: boolean;
  /** The changes that were made, one per line. */
  readonly plan: readonly string[];
  readonly servers: SyncOutcome;
}

/** The result of a dry run, in which the balancer may not exist. */
export interface UpPreview {
  readonly name: string;
  readonly service: string;
  readonly changed: boolean;
  /** The changes that would be made, one per line. */
  readonly plan: readonly string[];
}

/** Defines the context in which the operations of a plan run. */
import type { ServerProbe } from '../../zookeeper/index.js';
import type { Secrets } from '../member/secrets.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import type { Placement } from '../placement/placement.js';
import type { Operation, OperationPlan } from '../plan/operations.js';
import type { JoinWaits } from './join-member.js';
import type { ReadAhead } from './read-ahead.js';
import type { RollingSteps } from './roll.js';
import type { ServerListWaits } from './server-list.js';
import type { ActionContext } from '../../action-context.js';

/** The initial data for the members of a new ensemble. */
export interface MemberData {
  /** The label value that distinguishes containers with this data from others. */
  readonly id: string;
  /**
   * Writes the data into these containers, after all are configured and before the first one starts. It is called again
   * if the containers are recreated with other ports.
   */
  write(containerIds: readonly string[]): Promise<void>;
}

/** The ids of the resources that a run has created, in order of creation. */
export interface CreatedResources {
  readonly containers: string[];
  readonly networks: string[];
  /** The kinds of the operations that have started, some of which make the ensemble depend on the resources. */
  readonly started: Set<Operation['kind']>;
}

export const nothingCreated = (): CreatedResources => ({ containers: [], networks: [], started: new Set() });

/**
 * Resolves when the member may start. Rejects with `timeout` if the members' data differs, and this member could copy
 * the wrong data.
 */
export type StartGate = (member: number) => Promise<void>;

export interface ApplyRequest extends Omit<ActionContext, 'probe'> {
  readonly plan: OperationPlan;
  readonly observed: ObservedEnsemble;
  /** Created resources are added here, for callers that remove them after a failure. */
  readonly created?: CreatedResources;
  /** Waits for running members. Required only for plans that restore members or reload their users. */
  readonly waits?: DataWaits;
  readonly startGate?: StartGate;
  /** Required only for plans that add users to running members. */
  readonly probe?: ServerProbe;
  /** Data for the members of a new ensemble, from a backup. */
  readonly data?: MemberData;
  /**
   * Waits for members that are restarted or replaced, and collects their outages. Required only for plans that restart
   * or replace members.
   */
  readonly rollingSteps?: RollingSteps;
  /** Waits for members that join or leave. Required only for plans that add or remove members. */
  readonly resizeWaits?: JoinWaits & ServerListWaits;
  /** Called when the plan's changed record has been saved. */
  readonly onRecordSaved?: () => void;
}

export interface DataWaits {
  /** Waits until these members are in sync; rejects with `refused` if that does not happen. */
  awaitQuorum(ids: readonly number[]): Promise<void>;
  /** Waits until a member is in sync; rejects with `timeout` if that does not happen. */
  awaitMember(id: number): Promise<void>;
}

export interface ApplyContext extends ApplyRequest {
  readonly created: CreatedResources;
  readonly placement: Placement;
}

/** State shared by all operations of one run. */
export interface SharedState {
  /** Container ids by member id. */
  readonly containers: Map<number, string>;
  readonly secrets: Secrets;
  readonly readAhead: ReadAhead;
  /** Creates the ensemble's network. Later calls wait for the first one. */
  readonly network: () => Promise<void>;
}

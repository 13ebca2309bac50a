/** Describes what a change means for the user, who has to confirm it. Pure. */

type ConsequenceKind =
  | 'outage'
  | 'outage-without-members'
  | 'unverified-quorum'
  | 'restart-for-growth'
  | 'members-leave'
  | 'upgrade'
  | 'alias-port'
  | 'open-port'
  | 'close-plain-ports'
  | 'lockout'
  | 'rescue';

/** An effect of a change that the user has to confirm. */
export interface Consequence {
  readonly kind: ConsequenceKind;
  /** What is affected, such as the members that leave. A confirmation is valid only for these. */
  readonly subjects?: readonly (string | number)[];
  /** Completes the sentence "This change means ...". It may include facts that vary over time, such as sessions. */
  readonly text: string;
}

const covers = (known: Consequence, { kind, subjects = [] }: Consequence): boolean =>
  known.kind === kind && subjects.every((subject) => known.subjects?.includes(subject));

/** Returns the consequences that none of the `known` ones covers. */
export const newConsequences = (consequences: readonly Consequence[], known: readonly Consequence[]): Consequence[] =>
  consequences.filter((consequence) => !known.some((other) => covers(other, consequence)));

/** Describes what a change means for the user, who has to confirm it. */

/**
 * A consequence with details that vary over time, such as a list of sessions. The details are shown, but a confirmation
 * stays valid when they change.
 */
interface DetailedConsequence {
  readonly text: string;
  readonly details: string;
}

/** An effect of a change that the user has to confirm. Its text completes the sentence "This change means ...". */
export type Consequence = string | DetailedConsequence;

export function formatConsequence(consequence: Consequence): string {
  return typeof consequence === 'string' ? consequence : `${consequence.text} (${consequence.details})`;
}

/** Returns whether two consequences are the same, apart from their details. */
export function isSameConsequence(a: Consequence, b: Consequence): boolean {
  return textOf(a) === textOf(b);
}

function textOf(consequence: Consequence): string {
  return typeof consequence === 'string' ? consequence : consequence.text;
}

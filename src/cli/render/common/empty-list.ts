/** The explanations for empty lists. Only those that several commands print are defined here. */
import { cmd, type Suggestion } from '../../../runtime/text/suggestion.js';

export interface EmptyList {
  readonly explanation: string;
  /** The command that would add to the list. */
  readonly next?: Suggestion;
}

export const NO_LOCKS: EmptyList = {
  explanation: 'No lock was found. A lock exists only while a client holds it or waits for it',
  next: cmd`zkd lock run /locks/demo -- sleep 60`,
};

export const NO_ELECTIONS: EmptyList = {
  explanation:
    'No election was found. An election exists only while it has a candidate. For the leader of the servers, use "zkd cluster status"',
  next: cmd`zkd leader run /leaders/demo -- sleep 60`,
};

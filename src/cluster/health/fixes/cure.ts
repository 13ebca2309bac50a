/** What can be done about a member's problem. `cures.ts` turns it into commands. */
export type Cure =
  | {
      readonly by:
        | 'up'
        | 'restart'
        | 'rebuild'
        | 'other-leader'
        | 'choice'
        | 'room'
        | 'heap'
        | 'memory'
        | 'logs'
        | 'nothing';
    }
  | { readonly by: 'maxbuffer'; readonly bytes: number }
  | { readonly by: 'disconnect'; readonly networks: readonly string[] };

/** What can be done about a member's problem. `suggest-fixes.ts` turns a remedy into commands. */
export type Remedy =
  | {
      readonly action:
        | 'up'
        | 'restart'
        | 'rebuild'
        | 'other-leader'
        | 'choice'
        | 'free-space'
        | 'heap'
        | 'memory'
        | 'logs'
        | 'nothing';
    }
  | { readonly action: 'maxbuffer'; readonly bytes: number }
  | { readonly action: 'disconnect'; readonly networks: readonly string[] };

import type { LogRemedy } from '../../server-log/index.js';

/** What can be done about a member's problem. `suggest-fixes.ts` turns a remedy into commands. */
export type Remedy =
  | LogRemedy
  | { readonly action: 'up' | 'restart' | 'other-leader' | 'choice' | 'logs' | 'nothing' }
  | { readonly action: 'disconnect'; readonly networks: readonly string[] };

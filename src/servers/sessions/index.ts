/**
 * The sessions of ZooKeeper, with their clients' addresses and containers. Commands and other modules import only from
 * this file.
 */
export { findClients, type ClientContainer, type ClientSearch, type Clients } from './clients.js';
export {
  declareSelf,
  newerDeclarationError,
  readMinimumHoldMs,
  readDeclaration,
  readPermits,
} from './declared-owner.js';
export { watchedPathsOf, type SessionEntry } from './list-sessions.js';
export type { DeclaredOwner, Owner } from './owner.js';
export { type SessionsView } from './read-sessions.js';
export { readOwners, readOwnersOf, reportSessions, type Owners, type SessionReport } from './lookup.js';
export { withServerSearch, type LookupContext, type SessionlessLookupContext } from './lookup-context.js';
export { checkServers } from './session-queries.js';
export { readServerSessionData, buildSessionReport, type ServerSessionData } from './child-watches.js';
export { mayExceedConnectionLimit } from './connection-limit.js';
export { measureSessions, type SessionActivity } from './measure-sessions.js';
export { hostOf, identifyConnection } from './identify-owner.js';

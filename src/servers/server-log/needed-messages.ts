/** Lists the messages at level INFO that zkd reads, so that a quiet server can still log them. Pure. */

/**
 * A part of each message. These texts are written into logging configurations, so they contain no character that
 * needs escaping in a regular expression or in XML.
 *
 * The routine messages for each new session are left out, because they are most of a busy server's log. They add only
 * the start and the client's address to the history of an expired session.
 */
export const NEEDED_INFO_MESSAGES: readonly string[] = [
  // The startup, with the settings and the loaded data
  'Reading configuration from',
  'Starting server',
  'Server environment:zookeeper',
  'tickTime set to',
  'initLimit set to',
  'syncLimit set to',
  'minSessionTimeout set to',
  'maxSessionTimeout set to',
  'binding to port',
  'bound to port',
  'election bind port',
  'Reading snapshot',
  'Snapshot loaded in',
  'Using checkIntervalMs',
  // Elections
  'LOOKING',
  'New election',
  'Notification',
  'LEADING - LEADER ELECTION TOOK',
  'FOLLOWING - LEADER ELECTION TOOK',
  'Successfully connected to leader',
  'Follower sid',
  'Getting a diff',
  'Getting a snapshot',
  'Learner received UPTODATE',
  'Have quorum of supporters',
  'Peer state changed: looking',
  'Peer state changed: leading - broadcast',
  'Peer state changed: following - broadcast',
  'Peer state changed: observing - broadcast',
  'Disconnected from leader',
  'Shutdown called',
  // Incidents
  'Expiring session',
  'Invalid session',
  'Refusing session',
  'Unable to read additional data',
  'Detected pause',
  'Exiting JVM',
];

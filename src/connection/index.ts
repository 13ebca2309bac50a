/** The way to a ZooKeeper: servers, credentials and TLS. Commands and other modules import only from this file. */
export { Connection, type Access } from './connection.js';
export type { DistinctServer } from './find-servers.js';
export { describeBalancer, PASS_EACH_SERVER } from './balancer-advice.js';
export { checkPasswords, passwordsIn, type Denial } from './check-passwords.js';
export { withRenewedKeys } from './renew-keys.js';
export { OpenSessions, type ConnectedSession } from './open-sessions.js';
export { parseCredentials, readCredentials, type Credentials } from './credentials.js';

/** Loaded only if TLS files are given. */
export const loadTlsFiles = () => import('./tls-files.js');

/** Loaded only by commands that look closely at servers. */
export const loadServerInspector = () => import('./server-inspector.js');
export type { InspectorOptions, ServerInspector } from './server-inspector.js';

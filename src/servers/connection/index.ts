/** Connects to ZooKeeper: servers, credentials and TLS. Commands and other modules import only from this file. */
export { Connection, type Access } from './connection.js';
export type { DistinctServer, ProbedAddresses } from './find-servers.js';
export { countServerZnodes } from './count-znodes.js';
export { describeBalancer, PASS_EACH_SERVER } from './balancer-advice.js';
export { checkPasswords, passwordsIn, type Denial } from './check-passwords.js';
export { withRenewedKeys } from './renew-keys.js';
export { OpenSessions, type ConnectedSession } from './open-sessions.js';
export { parseCredentials, readCredentials, type Credentials } from './credentials.js';
export {
  checkHost,
  checkPlaceholders,
  expandExecVia,
  isPlainHost,
  parseCommandRoute,
  parseSshRoute,
  type DockerRoute,
  type Route,
} from './tunnel/route.js';

/** Loads the reader of TLS files, which only commands with TLS flags need. */
export const loadTlsFiles = () => import('./tls-files.js');

/** Loads the reader of the properties of Java clients, which only commands with --client-config need. */
export const loadClientConfig = () => import('./java-files/client-config.js');
export type { ClientConfig, StoreSettings } from './java-files/client-config.js';

/** Loads the tunnel, which only commands with --via, --via-command, --kube or --docker need. */
export const loadTunnel = () => import('./tunnel/program-tunnel.js');
export type { ProgramTunnel } from './tunnel/program-tunnel.js';

/** Loads the check of a container's published port. */
export const loadPublishedPort = () => import('./tunnel/published-port.js');

/** Loads the server inspector, which only commands that query the AdminServer or containers need. */
export const loadServerInspector = () => import('./server-inspector.js');
export type { InspectorOptions, ServerInspector } from './server-inspector.js';
export type { IdentifiedServer } from './identify-servers.js';
export { checkChroot, explainMissingChroot, findMissingChroot } from './missing-chroot.js';

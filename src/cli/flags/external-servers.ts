/** The `--connect`, TLS and tunnel flags of commands that otherwise work on ensembles that zkd manages. */
import { Connection } from '../../connection/index.js';
import { ZkdError } from '../../errors.js';
import type { CommandContext } from '../command-context.js';
import type { Tunnels } from '../target/tunnels.js';
import { sessionFlags, type SessionFlagValues } from './session.js';
import { hasTls, readTls, tlsFlags, type TlsFlagValues } from './tls.js';
import { missingConnectError, parseVia, viaFlags, type ViaFlagValues } from './via.js';
import { withoutVariables } from './without-variable.js';

const FLAGS_WITH_VARIABLES = { connect: sessionFlags.connect, ...tlsFlags, ...viaFlags };

/**
 * The flags for servers that zkd does not manage. They ignore their environment variables, because `cluster env` sets
 * ZKD_CONNECT for managed ensembles, too. The TLS variables are read only if `--connect` is on the command line.
 */
export const externalServerFlags = withoutVariables(FLAGS_WITH_VARIABLES);

/**
 * Returns the connection that `--connect` describes, or undefined without that flag. `isNamed` is true if the command
 * line also names an ensemble.
 */
export async function externalConnection(
  flags: TlsFlagValues & ViaFlagValues & Pick<SessionFlagValues, 'connect'>,
  isNamed: boolean,
  context: CommandContext,
  tunnels: Tunnels,
): Promise<Connection | undefined> {
  const route = parseVia(flags);
  if (!flags.connect) {
    if (route) throw missingConnectError(route, 'connect');
    if (hasTls(flags, 'tls')) throw new ZkdError('usage', 'The TLS flags require --connect');
    return undefined;
  }
  if (isNamed) throw new ZkdError('usage', '--connect cannot be used with an ensemble name');
  const variables = Object.fromEntries(
    Object.entries(tlsFlags).map(([name, { env = '' }]) => [name, context.env[env] || undefined]),
  );
  const tls = await readTls({ ...variables, ...flags }, context.env, 'tls');
  const { servers } = flags.connect;
  const tunnel = route && (await tunnels.open(route, servers, context));
  return new Connection({ servers, ...(tls && { tls }), ...(tunnel && { tunnel }) }, context);
}

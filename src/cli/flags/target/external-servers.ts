/** The flags that select other servers, for commands that otherwise work on ensembles that zkd manages. */
import { dockerFlag } from './docker.js';
import { kubeFlags } from './kube.js';
import { clientConfigFlag } from './login.js';
import { sessionFlags } from './session.js';
import { tlsFlags } from './tls.js';
import { viaFlags } from './via.js';
import { withoutVariables } from '../common/without-variable.js';
import { SERVER_FLAGS } from './names.js';

const dependentTlsFlags = Object.fromEntries(
  Object.entries(tlsFlags).map(([name, flag]) => [
    name,
    { ...flag, dependentVariable: { name: flag.env, requiresOneOf: SERVER_FLAGS } },
  ]),
) as unknown as typeof tlsFlags;

/**
 * The flags for servers that zkd does not manage. They ignore their environment variables, because `cluster env` sets
 * ZKD_CONNECT for managed ensembles, too. The TLS variables are read only with `--connect`, `--docker` or `--kube`.
 */
export const externalServerFlags = withoutVariables({
  connect: sessionFlags.connect,
  ...clientConfigFlag,
  ...dependentTlsFlags,
  ...viaFlags,
  ...dockerFlag,
  ...kubeFlags,
});

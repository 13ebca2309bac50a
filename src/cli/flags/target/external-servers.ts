/** The flags that select other servers, for commands that otherwise work on ensembles that zkd manages. */
import { dockerFlag } from './docker.js';
import { kubeFlags } from './kube.js';
import { clientConfigFlag } from './login.js';
import { sessionFlags } from './session.js';
import { tlsFlags } from './tls.js';
import { viaFlags } from './via.js';

export const externalServerFlags = {
  connect: sessionFlags.connect,
  ...clientConfigFlag,
  ...tlsFlags,
  ...viaFlags,
  ...dockerFlag,
  ...kubeFlags,
};

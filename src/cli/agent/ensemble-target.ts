/** Builds the targets by which zkd reaches a managed ensemble, whichever addresses the command has been given. */
import type { CredentialSource } from '../target/credentials.js';
import { FIRST_SIDE } from '../target/side.js';
import { asEnsemble, type EnsembleTarget, type Target } from '../target/target.js';
import type { AgentHost } from './agent-host.js';

/** Returns the target for a command that has no flags for a login. */
export function ensembleTarget(cluster: string, credentials: CredentialSource = {}): EnsembleTarget {
  const access = { tls: undefined, route: undefined, execVia: undefined, isProtected: false };
  return asEnsemble({ ...access, side: FIRST_SIDE, credentials }, cluster);
}

/** Works like {@link ensembleTarget}, with the login that an agent would read itself. */
export function ensembleTargetWithLogin(cluster: string, { context }: AgentHost): EnsembleTarget {
  return ensembleTarget(cluster, { file: context.env['ZKD_AUTH_FILE'] || undefined, variable: 'ZKD_AUTH' });
}

/** Only a connection string can have a chroot. It gets the addresses at which this machine reaches the ensemble. */
export async function withChroot(target: EnsembleTarget, chroot: string | null, host: AgentHost): Promise<Target> {
  if (chroot === null) return target;
  const { cluster, ...common } = target;
  const { servers } = await host.targets.connect(target);
  return { ...common, kind: 'addresses', connect: { servers, chroot }, namedCluster: cluster };
}

/** Finds what a server requires of its clients, and whether an ensemble is open in comparison. Pure. */
import { isSwitchedOn, valueOfSetting } from '../model/file-settings.js';
import { LOGIN_SETTINGS } from '../model/server-settings.js';
import type { Settings } from '../model/settings.js';

/**
 * Backups store these names.
 * - `login`: the server rejects clients without a login.
 * - `sasl`: its configuration asks for SASL, as in Bitnami's image. ZooKeeper enforces that only through ACLs.
 * - `tls`: it has a port that accepts only TLS.
 */
export type AccessRequirement = 'login' | 'sasl' | 'tls';

export type ServerProperties = Pick<Settings, 'set' | 'javaOptions'>;

export const JAAS_PROPERTY = 'java.security.auth.login.config';

export const hasJaasFile = (server: ServerProperties): boolean => valueOfSetting(server, JAAS_PROPERTY) !== undefined;
const requiresLogin = (server: ServerProperties): boolean => LOGIN_SETTINGS.some((key) => isSwitchedOn(server, key));
const hasTlsPort = ({ set }: ServerProperties): boolean => Boolean(set['secureClientPort']);

/** Lists the requirements of a server that zkd does not manage. */
export function listServerRequirements(server: ServerProperties): AccessRequirement[] {
  const requirements: AccessRequirement[] = [];
  if (requiresLogin(server)) requirements.push('login');
  else if (server.set['requireClientAuthScheme']) requirements.push('sasl');
  if (hasTlsPort(server)) requirements.push('tls');
  return requirements;
}

export function listEnsembleRequirements(settings: Settings): AccessRequirement[] {
  const requirements: AccessRequirement[] = [];
  if (requiresLogin(settings)) requirements.push('login');
  if (settings.secure || hasTlsPort(settings)) requirements.push('tls');
  return requirements;
}

/** A secure ensemble meets every requirement, because it admits only clients with a certificate. */
export function meetsRequirement(target: Settings, requirement: AccessRequirement): boolean {
  if (target.secure) return true;
  if (requirement === 'sasl') return hasJaasFile(target) || requiresLogin(target);
  return listEnsembleRequirements(target).includes(requirement);
}

/**
 * Defines what an alias changes in an ensemble (ADR 30). An alias is a DNS name that all members share on their
 * network. A client connects to the alias on a single port, so all members listen on the same port in their containers.
 * Pure.
 */
import { isTlsOnly, type Security } from './security.js';
import type { Settings } from './settings.js';

/** The client port inside the containers of an ensemble that has an alias. */
export const ALIAS_PORT = 2181;

export const hasAlias = ({ alias }: Pick<Settings, 'alias'>): boolean => alias.length > 0;

/**
 * Returns whether the server list omits the members' client addresses. With TLS, a client address in the list would
 * open a plain port. With an alias, it would direct a Curator client on the host to a port that is valid only inside
 * the network.
 */
export const omitsClientParts = (record: {
  readonly settings: Pick<Settings, 'alias'>;
  readonly security?: Security;
}): boolean => isTlsOnly(record) || hasAlias(record.settings);

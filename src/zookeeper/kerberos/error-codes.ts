/** The error codes of Kerberos that zkd tells apart. MIT Kerberos and Heimdal use the same numbers. */
export const KERBEROS_CODES = {
  unknownClient: -1765328378,
  unknownServer: -1765328377,
  preauthenticationFailed: -1765328360,
  badIntegrity: -1765328353,
  ticketExpired: -1765328352,
  clockSkew: -1765328347,
  notInCache: -1765328243,
  unknownRealm: -1765328230,
  kdcUnreachable: -1765328228,
  noCacheFile: -1765328189,
  unresolvedKdc: -1765328164,
  noDefaultRealm: -1765328160,
} as const;

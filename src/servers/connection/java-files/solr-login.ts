/** Finds the login in the file that Solr's `zkDigestCredentialsFile` names. Pure. */
import type { Credential } from '../../../zookeeper/index.js';
import { fileError } from './file-error.js';
import type { Properties } from './properties.js';

/** The prefixes of the keys for the user with all permissions, and for the one that can only read. */
const PREFIXES = ['zkDigest', 'zkDigestReadonly'];

export function toSolrLogin(properties: Properties, file: string): Credential {
  const prefix = PREFIXES.find((candidate) => properties.get(`${candidate}Username`));
  if (prefix === undefined) throw fileError(file, "has Solr's credentials, but no zkDigestUsername");
  const user = properties.get(`${prefix}Username`) ?? '';
  const password = properties.get(`${prefix}Password`);
  if (!password) throw fileError(file, `has Solr's ${prefix}Username, but no ${prefix}Password`);
  return { scheme: 'digest', credential: `${user}:${password}` };
}

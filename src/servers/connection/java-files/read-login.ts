/** Recognises the credential files of Java clients by their content. */
import { decodeText, splitLines } from '../../../runtime/text/decode-text.js';
import type { Credential } from '../../../zookeeper/index.js';
import type { ClientConfig } from './client-config.js';
import { fileError } from './file-error.js';
import { readJaasLogin } from './jaas-login.js';
import { toKeytabLogin } from './keytab-login.js';
import { isKeytab } from './keytab.js';
import { readProperties } from './properties.js';
import { toSolrLogin } from './solr-login.js';

const SOLR_KEY = /^[ \t]*zkDigest(Readonly)?(Username|Password)\b/m;
const CLIENT_KEY = /^[ \t]*zookeeper\.[\w.]+[ \t]*[=:]/m;
const JAAS_SECTION = /^[ \t]*\w+\s*\{/m;
const ZERO_BYTE_OUTSIDE_COMMENT = /^(?![ \t]*#).*\0/s;
const BINARY_FILE_HINT = 'Pass a key store with --tls-cert. For a ticket cache, set KRB5CCNAME and ZKD_AUTH=kerberos';

export interface LoginFileOptions {
  /** The settings that select the section of a JAAS file, or turn its login off. */
  readonly config?: Pick<ClientConfig, 'file' | 'jaasSection' | 'usesSasl'>;
  readonly warn: (text: string) => void;
}

/** Returns the credentials in a keytab, a JAAS file or Solr's file, or undefined for any other file. */
export async function readJavaLogin(
  bytes: Buffer,
  file: string,
  { config, warn }: LoginFileOptions,
): Promise<Credential[] | undefined> {
  if (isKeytab(bytes)) return [await toKeytabLogin(bytes, file)];
  const text = splitLines(decodeText(bytes)).join('\n');
  if (SOLR_KEY.test(text)) return [toSolrLogin(readProperties(text, file, warn), file)];
  const hasSection = JAAS_SECTION.test(text);
  if (!hasSection && CLIENT_KEY.test(text))
    throw fileError(file, 'has the properties of a client, not credentials', 'Pass it with --client-config');
  if (!hasSection && !text.includes('LoginModule')) {
    rejectBinaryFile(text, file);
    return undefined;
  }
  if (config?.usesSasl !== false) return [await readJaasLogin(text, file, config?.jaasSection)];
  warn(`zkd does not log in with the JAAS file, because "${config.file}" turns zookeeper.sasl.client off`);
  return [];
}

function rejectBinaryFile(text: string, file: string): void {
  const index = text.split('\n').findIndex((line) => ZERO_BYTE_OUTSIDE_COMMENT.test(line));
  if (index === -1) return;
  const problem = `is a binary file, but not a keytab: line ${index + 1} has a zero byte`;
  throw fileError(file, problem, BINARY_FILE_HINT, 'If it is text in UTF-16, save it as UTF-8');
}

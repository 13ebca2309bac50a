/** Reads the properties with which zkCli.sh (`-client-configuration`) and Kafka connect to ZooKeeper. */
import { readFileAtMost } from '../../../runtime/streams/read-at-most.js';
import { decodeText } from '../../../runtime/text/decode-text.js';
import type { KerberosLogin } from '../../../zookeeper/index.js';
import { fileError } from './file-error.js';
import { readProperties } from './properties.js';

export interface StoreSettings {
  readonly file: string;
  readonly password: string | undefined;
  /** A file that has the password. It takes precedence. */
  readonly passwordFile: string | undefined;
}

export interface ClientConfig {
  readonly file: string;
  readonly isSecure: boolean;
  readonly keyStore: StoreSettings | undefined;
  readonly trustStore: StoreSettings | undefined;
  readonly verifiesHostName: boolean;
  /** Whether the client logs in with its JAAS file. */
  readonly usesSasl: boolean;
  readonly jaasSection: string | undefined;
  readonly kerberos: Pick<KerberosLogin, 'serverPrincipal' | 'service' | 'usesReverseDns'>;
}

const PREFIX = 'zookeeper.';

/** Returns the value of a key without its prefix. */
type ReadSetting = (key: string) => string | undefined;

/** ZooKeeper writes `keyStore`, and Kafka writes `keystore`. */
function readStore(readSetting: ReadSetting, store: 'keyStore' | 'trustStore'): StoreSettings | undefined {
  const readPart = (part: string): string | undefined =>
    readSetting(`ssl.${store}.${part}`) || readSetting(`ssl.${store.toLowerCase()}.${part}`) || undefined;
  const file = readPart('location');
  if (file === undefined) return undefined;
  return { file, password: readPart('password'), passwordFile: readPart('passwordPath') };
}

export function parseClientConfig(text: string, file: string, warn: (text: string) => void): ClientConfig {
  const properties = readProperties(text, file, warn);
  if (!properties.names.some((key) => key.startsWith(PREFIX))) {
    if (text.includes('LoginModule') && text.includes('{'))
      throw fileError(file, 'is a JAAS file, not a properties file', 'Pass it with --auth-file');
    warn(`File ${JSON.stringify(file)} has no key that starts with "${PREFIX}", so it has no effect`);
  }
  const readSetting: ReadSetting = (key) => properties.get(`${PREFIX}${key}`)?.trim();
  const isTrue = (key: string, fallback: boolean): boolean => {
    const value = readSetting(key);
    return value === undefined ? fallback : value.toLowerCase() === 'true';
  };
  // Kafka turns the check off with an empty algorithm. Any unclear value keeps it on.
  const skipsHostName =
    readSetting('ssl.hostnameVerification')?.toLowerCase() === 'false' ||
    readSetting('ssl.endpoint.identification.algorithm') === '';
  return {
    file,
    isSecure: isTrue('client.secure', false) || isTrue('ssl.client.enable', false),
    keyStore: readStore(readSetting, 'keyStore'),
    trustStore: readStore(readSetting, 'trustStore'),
    verifiesHostName: !skipsHostName,
    usesSasl: isTrue('sasl.client', true),
    jaasSection: readSetting('sasl.clientconfig') || undefined,
    kerberos: {
      serverPrincipal: readSetting('server.principal') || undefined,
      service: readSetting('sasl.client.username') || undefined,
      usesReverseDns: isTrue('sasl.client.canonicalize.hostname', true),
    },
  };
}

export async function readClientConfig(file: string, warn: (text: string) => void): Promise<ClientConfig> {
  const bytes = await readFileAtMost(file, { label: 'The client configuration', maxKilobytes: 256 });
  return parseClientConfig(decodeText(bytes), file, warn);
}

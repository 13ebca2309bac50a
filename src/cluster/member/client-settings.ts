/** The settings with which clients connect to a secure ensemble. Pure. */
import { asShellWord, escapeCharacter } from '../../runtime/text/encode-text.js';
import { TLS_FILE } from '../model/names.js';
import type { EnsembleRecord } from '../model/record.js';
import { usesTls } from '../model/security.js';

/** The absolute paths of a client's TLS files. */
export interface ClientFiles {
  /** The file with the client's key and certificate. */
  readonly identity: string;
  readonly ca: string;
}

export const VARIABLES_FILE = 'zkd.env';

const NETTY_SOCKET_CLASS = 'org.apache.zookeeper.ClientCnxnSocketNetty';

/** Formats a properties file. Non-ASCII characters are escaped, because Java reads such files as Latin-1. */
const formatProperties = (entries: Readonly<Record<string, string>>): string =>
  Object.entries(entries)
    .map(([key, value]) => `zookeeper.${key}=${value.replace(/[^ -[\]-~]/g, escapeCharacter)}\n`)
    .join('');

/** Formats the settings for ZooKeeper's Java client, Curator and `zkCli.sh`. */
export const formatJavaSettings = ({ identity, ca }: ClientFiles): string =>
  formatProperties({
    'client.secure': 'true',
    clientCnxnSocket: NETTY_SOCKET_CLASS,
    'ssl.keyStore.location': identity,
    'ssl.trustStore.location': ca,
    // Even without a login, SASL replaces an address by its reverse DNS name. The client then checks the certificate
    // against that name, which zkd cannot know. Kafka's settings omit this property, because its brokers set it
    // themselves.
    'sasl.client': 'false',
  });

/** Returns the contents of the settings files that a user gets with the certificates, by file name. */
export function clientSettingsFiles(files: ClientFiles, connect: string): Readonly<Record<string, string>> {
  const variables = Object.entries(zkdVariables(files, connect));
  return {
    [VARIABLES_FILE]: variables.map(([name, value]) => `${name}=${asShellWord(value)}\n`).join(''),
    'java.properties': formatJavaSettings(files),
    'kafka.properties': formatProperties({
      connect,
      'ssl.client.enable': 'true',
      clientCnxnSocket: NETTY_SOCKET_CLASS,
      'ssl.keystore.location': files.identity,
      'ssl.keystore.type': 'PEM',
      'ssl.truststore.location': files.ca,
      'ssl.truststore.type': 'PEM',
    }),
  };
}

export const zkdVariables = ({ identity, ca }: ClientFiles, connect: string): Readonly<Record<string, string>> => ({
  ZKD_CONNECT: connect,
  ZKD_TLS_CA: ca,
  ZKD_TLS_CERT: identity,
  ZKD_TLS_KEY: identity,
});

/** Returns the arguments with which `zkCli.sh` in a member's container connects to a server. */
export const zkCliArguments = (server: string, record: EnsembleRecord | undefined): string[] => [
  '-server',
  server,
  ...(usesTls(record) ? ['-client-configuration', TLS_FILE.zkCli] : []),
];

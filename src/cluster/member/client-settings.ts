/** The settings with which clients connect to a secure ensemble. Pure. */
import { asShellWord, escapeCharacter } from '../../runtime/text/encode-text.js';
import { TLS_FILE } from '../model/keys.js';
import type { EnsembleRecord } from '../model/record.js';
import { speaksTls } from '../model/security.js';

/** Absolute paths. */
export interface ClientFiles {
  /** A key and its certificate. */
  readonly own: string;
  readonly authority: string;
}

export const VARIABLES_FILE = 'zkd.env';

const SOCKET = 'org.apache.zookeeper.ClientCnxnSocketNetty';

/** Java reads such files as Latin-1. */
const asProperties = (entries: Readonly<Record<string, string>>): string =>
  Object.entries(entries)
    .map(([key, value]) => `zookeeper.${key}=${value.replace(/[^ -[\]-~]/g, escapeCharacter)}\n`)
    .join('');

/** For ZooKeeper's Java client, Curator and `zkCli.sh`. */
export const javaSettings = ({ own, authority }: ClientFiles): string =>
  asProperties({
    'client.secure': 'true',
    clientCnxnSocket: SOCKET,
    'ssl.keyStore.location': own,
    'ssl.trustStore.location': authority,
    // Even without a login, SASL replaces an address by its reverse DNS name. The client then checks the certificate
    // against that name, which zkd cannot know. Kafka's brokers set this property themselves.
    'sasl.client': 'false',
  });

/** The files of a user beside the certificates, by name. */
export function clientSettings(files: ClientFiles, connect: string): Readonly<Record<string, string>> {
  const variables = Object.entries(zkdVariables(files, connect));
  return {
    [VARIABLES_FILE]: variables.map(([name, value]) => `${name}=${asShellWord(value)}\n`).join(''),
    'java.properties': javaSettings(files),
    'kafka.properties': asProperties({
      connect,
      'ssl.client.enable': 'true',
      clientCnxnSocket: SOCKET,
      'ssl.keystore.location': files.own,
      'ssl.keystore.type': 'PEM',
      'ssl.truststore.location': files.authority,
      'ssl.truststore.type': 'PEM',
    }),
  };
}

export const zkdVariables = ({ own, authority }: ClientFiles, connect: string): Readonly<Record<string, string>> => ({
  ZKD_CONNECT: connect,
  ZKD_TLS_CA: authority,
  ZKD_TLS_CERT: own,
  ZKD_TLS_KEY: own,
});

/** The arguments with which `zkCli.sh` in a member connects to a server. */
export const zkCliArguments = (server: string, record: EnsembleRecord | undefined): string[] => [
  '-server',
  server,
  ...(speaksTls(record) ? ['-client-configuration', TLS_FILE.zkCli] : []),
];

/** ZooKeeper servers that require Kerberos, as at a secured Hadoop site. They also have a port with mutual TLS. */
import { join } from 'node:path';
import { execa } from 'execa';
import { sendFourLetterWord } from '../../../src/zookeeper/index.js';
import { freePort } from '../free-port.js';
import { docker, IMAGE, type Ensembles } from '../scenario.js';
import { REALM, waitFor, type Realm } from './kerberos-realm.js';

export const KEY_STORE_PASSWORD = 'key-secret';
export const TRUST_STORE_PASSWORD = 'trust-secret';

const QUICK_START = '-XX:+UseSerialGC -XX:TieredStopAtLevel=1';

export interface KerberosServer {
  readonly container: string;
  readonly port: number;
  readonly securePort: number;
}

export interface KerberosServers {
  readonly servers: readonly [KerberosServer, ...KerberosServer[]];
  readonly connect: string;
  /** The stores of servers and clients, in JKS and PKCS12. The certificate is only for the name `localhost`. */
  readonly keyStore: string;
  readonly trustStore: string;
  waitUntilServing(): Promise<void>;
}

/** Returns the section of a JAAS file for a Kerberos login. */
export const kerberosSection = (name: string, options: string): string =>
  `${name} {\n  com.sun.security.auth.module.Krb5LoginModule required\n  ${options};\n};\n`;

async function createStores(folder: string): Promise<Pick<KerberosServers, 'keyStore' | 'trustStore'>> {
  const keyStore = join(folder, 'keys.jks');
  const trustStore = join(folder, 'trust.p12');
  const keys = ['-storetype', 'JKS', '-keystore', keyStore, '-storepass', KEY_STORE_PASSWORD];
  const owner = ['-dname', 'CN=localhost', '-ext', 'san=dns:localhost'];
  await execa('keytool', ['-genkeypair', '-keyalg', 'EC', '-keypass', KEY_STORE_PASSWORD, ...owner, ...keys]);
  const { stdout: certificate } = await execa('keytool', ['-exportcert', '-rfc', ...keys]);
  const trust = ['-keystore', trustStore, '-storepass', TRUST_STORE_PASSWORD];
  await execa('keytool', ['-importcert', '-noprompt', ...trust], { input: certificate });
  await execa('chmod', ['a+r', keyStore, trustStore]);
  return { keyStore, trustStore };
}

/** Starts servers with the principal `zookeeper/localhost`. On the host's network, a restart keeps their ports. */
export async function startKerberosServers(
  { name, defer }: Pick<Ensembles, 'name' | 'defer'>,
  realm: Realm,
  { size = 3, image = IMAGE } = {},
): Promise<KerberosServers> {
  const keytab = await realm.addPrincipals('server.keytab', 'zookeeper/localhost');
  const login = `useKeyTab=true keyTab="${keytab}" storeKey=true principal="zookeeper/localhost@${REALM}"`;
  const jaas = realm.write('server.jaas', kerberosSection('Server', login));
  const stores = await createStores(realm.folder);
  const prefix = name();
  const servers: KerberosServer[] = [];
  const members: string[] = [];
  for (let id = 1; id <= size; id += 1) {
    servers.push({ container: `${prefix}-kerberos-${id}`, port: await freePort(), securePort: await freePort() });
    members.push(`server.${id}=127.0.0.1:${await freePort()}:${await freePort()}`);
  }
  const settingsOf = ({ port, securePort }: KerberosServer): string[] => [
    `clientPortAddress=127.0.0.1 clientPort=${port} secureClientPortAddress=127.0.0.1 secureClientPort=${securePort}`,
    'serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory ssl.hostnameVerification=false',
    `ssl.keyStore.location=${stores.keyStore} ssl.keyStore.password=${KEY_STORE_PASSWORD}`,
    `ssl.trustStore.location=${stores.trustStore} ssl.trustStore.password=${TRUST_STORE_PASSWORD}`,
    'authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
    'kerberos.removeHostFromPrincipal=true kerberos.removeRealmFromPrincipal=true',
    'enforce.auth.enabled=true enforce.auth.schemes=sasl forceSync=no preAllocSize=1024',
  ];
  const start = async (server: KerberosServer, index: number): Promise<void> => {
    const variables = [
      `ZOO_MY_ID=${index + 1}`,
      `ZOO_SERVERS=${members.join(' ')}`,
      `ZOO_CFG_EXTRA=${settingsOf(server).join(' ')}`,
      'ZOO_ADMINSERVER_ENABLED=false',
      'ZOO_4LW_COMMANDS_WHITELIST=*',
      // Without JMX, the servers open no port beyond loopback.
      'JMXDISABLE=true',
      `SERVER_JVMFLAGS=${javaFlags(realm, jaas)} ${QUICK_START} -Xmx64m`,
    ];
    defer(() => docker('rm', '--force', '--volumes', server.container));
    const options = [...containerOptions(realm.folder), ...variables.flatMap((variable) => ['--env', variable])];
    await docker('run', '--detach', '--name', server.container, ...options, image);
  };
  await Promise.all(servers.map(start));
  const waitUntilServing = async (): Promise<void> => {
    for (const { port } of servers) {
      const readStatus = (): Promise<string> =>
        sendFourLetterWord({ host: '127.0.0.1', port }, 'srvr', { timeoutMs: 2000 }).catch(() => '');
      await waitFor(`the server on port ${port}`, async () => (await readStatus()).includes('Mode:'));
    }
  };
  await waitUntilServing();
  const connect = servers.map(({ port }) => `localhost:${port}`).join();
  return { servers: servers as [KerberosServer, ...KerberosServer[]], connect, ...stores, waitUntilServing };
}

export async function findWatchedServer({ servers }: KerberosServers): Promise<KerberosServer> {
  for (const server of servers) {
    const watches = await sendFourLetterWord({ host: '127.0.0.1', port: server.port }, 'wchs', { timeoutMs: 10_000 });
    if (/Total watches:[1-9]/.test(watches)) return server;
  }
  throw new Error('No server has a watch');
}

const containerOptions = (folder: string): string[] => ['--network', 'host', '--volume', `${folder}:${folder}:ro`];

const javaFlags = ({ env }: Realm, jaas: string): string =>
  `-Djava.security.krb5.conf=${env.KRB5_CONFIG} -Djava.security.auth.login.config=${jaas}`;

export interface ZkCliLogin {
  readonly server: string;
  readonly jaas: string;
  readonly properties?: string;
}

/** Runs one command of the real zkCli.sh with files from the realm's folder, and returns all its output. */
export async function runZkCli(realm: Realm, login: ZkCliLogin, ...command: readonly string[]): Promise<string> {
  const { server, jaas, properties } = login;
  const options = [
    ...containerOptions(realm.folder),
    '--env',
    `CLIENT_JVMFLAGS=${javaFlags(realm, jaas)} ${QUICK_START}`,
  ];
  const configuration = properties === undefined ? [] : ['-client-configuration', properties];
  const zkCli = ['zkCli.sh', '-server', server, ...configuration, ...command];
  const { all } = await execa('docker', ['run', '--rm', ...options, IMAGE, ...zkCli], { all: true });
  return all;
}

/** A ZooKeeper server as it is run in production: TLS with client certificates on one port, and SASL on both. */
import { execFileSync } from 'node:child_process';
import { chmodSync, copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { retryUntil } from '../../../src/runtime/async/retry-until.js';
import { sendFourLetterWord, type ServerAddress, type TlsOptions } from '../../../src/zookeeper/index.js';
import { makeCertificates } from '../certificates.js';
import { docker, IMAGE, type Ensembles } from '../scenario.js';

const PLAIN = 2181;
const SECURE = 2281;

const ZOO_CFG = `dataDir=/data
dataLogDir=/datalog
tickTime=500
initLimit=5
syncLimit=2
clientPort=${PLAIN}
secureClientPort=${SECURE}
serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory
ssl.keyStore.location=/conf/store.pem
ssl.keyStore.type=PEM
ssl.trustStore.location=/conf/trust.pem
ssl.trustStore.type=PEM
ssl.clientAuth=need
admin.enableServer=false
4lw.commands.whitelist=srvr,conf,cons,dump
authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
`;
const JAAS = 'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_alice="wonder"; };\n';

export interface SecuredServer {
  readonly plain: ServerAddress;
  readonly secure: ServerAddress;
  /** The TLS files for a command. `tls` has their content for a session. */
  readonly files: { readonly ca: string; readonly cert: string; readonly key: string };
  readonly tls: TlsOptions;
}

/**
 * Starts a server that is removed with the ensembles of the test file. The certificate is for `localhost` and
 * 127.0.0.1. `isFipsMode` keeps the default of 3.9, with which 3.9.6 accepts no SASL passwords.
 */
export async function startSecuredServer(
  { name, defer }: Pick<Ensembles, 'name' | 'defer'>,
  { image = IMAGE, isFipsMode = false } = {},
): Promise<SecuredServer> {
  const folder = mkdtempSync(join(tmpdir(), 'zkd-secured-'));
  defer(async () => rmSync(folder, { recursive: true, force: true }));
  makeCertificates(folder, ['localhost', '127.0.0.1']);
  const files = { ca: join(folder, 'ca.pem'), cert: join(folder, 'cert.pem'), key: join(folder, 'key.pem') };
  const conf = join(folder, 'conf');
  mkdirSync(conf);
  writeFileSync(join(conf, 'store.pem'), [files.key, files.cert].map((file) => readFileSync(file, 'utf8')).join(''));
  copyFileSync(files.cert, join(conf, 'trust.pem'));
  writeFileSync(join(conf, 'zoo.cfg'), isFipsMode ? ZOO_CFG : `${ZOO_CFG}fips-mode=false\n`);
  writeFileSync(join(conf, 'jaas.conf'), JAAS);
  // The server runs as another user.
  for (const path of [folder, conf]) chmodSync(path, 0o755);
  execFileSync('chmod', ['-R', 'a+r', conf]);
  const container = `${name()}-secured`;
  defer(() => docker('rm', '--force', '--volumes', container));
  const ports = [PLAIN, SECURE].flatMap((port) => ['--publish', `127.0.0.1::${port}`]);
  const flags = '-Djava.security.auth.login.config=/conf/jaas.conf -XX:+UseSerialGC -Xmx64m';
  const settings = ['--volume', `${conf}:/conf`, '--env', `SERVER_JVMFLAGS=${flags}`];
  await docker('run', '--detach', '--name', container, ...ports, ...settings, image);
  const addressOf = async (port: number): Promise<ServerAddress> => {
    const published = await docker('port', container, String(port));
    return { host: '127.0.0.1', port: Number(published.split(':').at(-1)) };
  };
  const [plain, secure] = await Promise.all([addressOf(PLAIN), addressOf(SECURE)]);
  const isUp = () => sendFourLetterWord(plain, 'srvr', { timeoutMs: 1000 }).catch(() => undefined);
  if (!(await retryUntil(isUp, { timeoutMs: 60_000, intervalMs: 100 }))) throw new Error('the server does not come up');
  const [ca, cert, key] = [files.ca, files.cert, files.key].map((file) => readFileSync(file));
  return { plain, secure, files, tls: { ca, cert, key } };
}

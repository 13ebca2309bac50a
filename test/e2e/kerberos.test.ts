/** Logins with Kerberos and with the files of Java clients, against a real KDC and three servers that require SASL. */
// @module-tag kerberos
// @module-tag linux
import { cpSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { beforeAll, describe, expect, it } from 'vitest';
import { freePort } from '../support/free-port.js';
import { krb5Conf, REALM, startRealm, type Realm } from '../support/machines/kerberos-realm.js';
import {
  findWatchedServer,
  kerberosSection,
  KEY_STORE_PASSWORD,
  runZkCli,
  startKerberosServers,
  TRUST_STORE_PASSWORD,
  type KerberosServers,
} from '../support/machines/kerberos-servers.js';
import { startSecuredServer } from '../support/machines/secured-server.js';
import { docker, failureOf, succeed, useEnsembles, type FailureDocument } from '../support/scenario.js';
import { followZkd, resultOf, zkd } from '../support/zkd.js';

type Variables = Readonly<Record<string, string>>;

const root = fileURLToPath(new URL('../..', import.meta.url));
const ensembles = useEnsembles();
/** A busy machine needs more than the default of five seconds for a login. */
const LONG_TIMEOUTS = { ZKD_TIMEOUT: '30s', ZKD_SESSION_TIMEOUT: '30s' };

let realm: Realm;
let ensemble: KerberosServers;
let keytab: string;
let jaas: string;
/** The variables of a user who has no ticket, and of one who has run kinit. */
let anonymous: Variables;
let alice: Variables;

beforeAll(async () => {
  realm = await startRealm(ensembles);
  keytab = await realm.addPrincipals('alice.keytab', 'alice');
  ensemble = await startKerberosServers(ensembles, realm);
  anonymous = { ...realm.env, ...LONG_TIMEOUTS, ZKD_CONNECT: ensemble.connect };
  alice = { ...anonymous, ...(await realm.kinit('alice', keytab)), ZKD_AUTH: 'kerberos' };
  jaas = realm.write('alice.jaas', kerberosSection('Client', `useKeyTab=true keyTab="${keytab}" principal="alice"`));
  await runZkCli(realm, { server: ensemble.connect, jaas }, 'create', '/hbase', 'hers', 'sasl:alice:cdrwa');
});

async function expectAccess(env: Variables, ...flags: string[]): Promise<void> {
  expect(await zkd(['znode', 'get', '/hbase', ...flags], { env })).toEqual({ exitCode: 0, stdout: 'hers', stderr: '' });
}

async function failToRead(env: Variables, ...flags: string[]): Promise<FailureDocument> {
  return failureOf(await zkd(['znode', 'get', '/hbase', '--json', ...flags], { env }));
}

describe('the ticket of kinit', () => {
  it('opens a tree that zkCli.sh has protected, on each server', async () => {
    for (const { port } of ensemble.servers) await expectAccess(alice, '--connect', `localhost:${port}`);
  });

  it('works with an IP address, whose name is the host of the principal', async () => {
    await expectAccess(alice, '--connect', `127.0.0.1:${ensemble.servers[0].port}`);
  });

  it('lets zkd hold a lock, and create a znode for the logged-in user', async () => {
    const held = await zkd(['lock', 'run', '/lock', '--', 'echo', 'held'], { env: alice });
    expect(held).toMatchObject({ exitCode: 0, stdout: 'held' });
    await succeed(['znode', 'create', '/own', '--acl', 'auth::cdrwa'], { env: alice });
    expect((await zkd(['znode', 'acl', 'get', '/own'], { env: alice })).stdout).toMatch(/sasl\W+alice/);
  });

  it('works through a tunnel with the principal of the servers', async () => {
    const relay = "const s = net.connect(process.argv[1], '127.0.0.1'); process.stdin.pipe(s).pipe(process.stdout);";
    const program = realm.write('relay.sh', `exec '${process.execPath}' -e "${relay}" "$1"`);
    const tunnel = ['--connect', `zk-0:${ensemble.servers[0].port}`, '--via-command', `sh ${program} %p %h`];
    const failure = await failToRead(alice, ...tunnel);
    expect(failure).toMatchObject({ exitCode: 11, details: { problem: 'unknown-server' } });
    expect(failure.message).toContain('zookeeper/zk-0');
    expect(failure.suggestions.join()).toContain('--server-principal');
    await expectAccess(alice, ...tunnel, '--server-principal', `zookeeper/localhost@${REALM}`);
  });

  it('is used by a remote, which ignores ZKD_AUTH', async () => {
    const env = { ...alice, ZKD_AUTH: '', ZKD_CONNECT: '', XDG_CONFIG_HOME: realm.folder };
    const flags = ['--connect', ensemble.connect, '--kerberos', '--server-principal', 'zookeeper/_HOST'];
    await succeed(['remote', 'add', 'hadoop', ...flags], { env });
    await expectAccess({ ...env, ZKD_AUTH: 'sasl:bob:guess' }, '--cluster', 'hadoop');
  });
});

describe('a keytab', () => {
  it('logs in without a ticket', async () => {
    await expectAccess(anonymous, '--auth-file', keytab);
  });

  it('wins over the ticket cache and leaves it alone, and a denial names the identity that the server saw', async () => {
    const other = await realm.addPrincipals('nifi.keytab', 'nifi/host1');
    const cache = alice['KRB5CCNAME']?.slice('FILE:'.length) ?? '';
    const tickets = readFileSync(cache);
    const failure = await failToRead(alice, '--auth-file', other);
    expect(failure).toMatchObject({ exitCode: 11, details: { reason: 'no-auth', identity: 'sasl:nifi' } });
    expect(failure.message).toContain('The server knows you as sasl:nifi');
    expect(readFileSync(cache)).toEqual(tickets);
  });

  it('with several principals needs a JAAS file that selects one', async () => {
    const both = await realm.addPrincipals('both.keytab', 'HTTP/web', 'solr/web');
    const failure = await failToRead(anonymous, '--auth-file', both);
    expect(failure.message).toContain(`several principals: HTTP/web@${REALM}, solr/web@${REALM}`);
    const suggested = realm.write('suggested.jaas', /Client \{.*/.exec(failure.suggestions.join())?.[0] ?? '');
    expect(await failToRead(anonymous, '--auth-file', suggested)).toMatchObject({ details: { identity: 'sasl:HTTP' } });
  });
});

describe('the files with which zkCli.sh logs in', () => {
  const storeLines = (keyStore = 'keyStore', trustStore = 'trustStore'): string[] => [
    `zookeeper.ssl.${keyStore}.location=${ensemble.keyStore}`,
    `zookeeper.ssl.${keyStore}.password=${KEY_STORE_PASSWORD}`,
    `zookeeper.ssl.${trustStore}.location=${ensemble.trustStore}`,
    `zookeeper.ssl.${trustStore}.password=${TRUST_STORE_PASSWORD}`,
  ];

  it('work unchanged for Kerberos inside TLS', async () => {
    const sections = [
      kerberosSection('Client', 'useTicketCache=true'),
      kerberosSection('// For ZooKeeper\nHBase', `useKeyTab=true\n  keyTab="${keytab}"\n  principal="alice@${REALM}"`),
    ];
    const lines = [
      'zookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty',
      'zookeeper.client.secure = true',
      'zookeeper.sasl.clientconfig=HBase',
      ...storeLines(),
    ];
    const login = {
      server: `localhost:${ensemble.servers[0].securePort}`,
      jaas: realm.write('sections.jaas', sections.join('').replaceAll('\n', '\r\n')),
      properties: realm.write('client.properties', lines.join('\r\n')),
    };
    expect(await runZkCli(realm, login, 'get', '/hbase')).toMatch(/^hers$/m);
    const flags = ['--connect', login.server, '--client-config', login.properties];
    await expectAccess(anonymous, ...flags, '--auth-file', login.jaas);
    const { stdout } = await zkd(['cluster', 'status', ...flags], { env: LONG_TIMEOUTS });
    expect(stdout).toMatch(/leader|follower/);
  });

  it('work unchanged with a ticket cache', async () => {
    const options = `useTicketCache=true ticketCache="${alice['KRB5CCNAME']?.slice('FILE:'.length)}"`;
    const login = { server: ensemble.connect, jaas: realm.write('cache.jaas', kerberosSection('Client', options)) };
    expect(await runZkCli(realm, login, 'get', '/hbase')).toMatch(/^hers$/m);
    await expectAccess(anonymous, '--auth-file', login.jaas);
  });

  it('work unchanged with a password', { tags: ['openssl'] }, async () => {
    const { plain } = await startSecuredServer(ensembles);
    const section =
      'Client { org.apache.zookeeper.server.auth.DigestLoginModule required username=alice password="wonder"; };';
    const login = {
      server: `localhost:${plain.port}`,
      jaas: realm.write('password.jaas', section),
      properties: realm.write('password.properties', 'zookeeper.fips-mode=false\n'),
    };
    await runZkCli(realm, login, 'create', '/hbase', 'hers', 'sasl:alice:cdrwa');
    await expectAccess(
      anonymous,
      '--connect',
      login.server,
      '--auth-file',
      login.jaas,
      '--client-config',
      login.properties,
    );
    expect(await failToRead(alice, '--connect', login.server)).toMatchObject({ details: { problem: 'no-kerberos' } });
  });

  it("may have Kafka's keys, and turn off the check of the host name", async () => {
    const lines = ['zookeeper.ssl.client.enable=true', ...storeLines('keystore', 'truststore')];
    const flags = ['--connect', `127.0.0.1:${ensemble.servers[0].securePort}`, '--client-config'];
    const checking = realm.write('checking.properties', lines.join('\n'));
    expect((await failToRead(alice, ...flags, checking)).message).toContain('has a certificate for a different name');
    const unchecked = [...lines, 'zookeeper.ssl.endpoint.identification.algorithm='].join('\n');
    await expectAccess(alice, ...flags, realm.write('kafka.properties', unchecked));
  });

  it('are named if the password of a store is wrong, and no password is printed', async () => {
    const lines = ['zookeeper.client.secure=true', ...storeLines(), 'zookeeper.ssl.keyStore.password=wrong-secret'];
    const file = realm.write('wrong.properties', lines.join('\n'));
    const failure = await failToRead(alice, '--client-config', file);
    expect(failure).toMatchObject({ exitCode: 2, details: { file: ensemble.keyStore } });
    expect(failure.suggestions[0]).toContain(file);
    expect(JSON.stringify(failure)).not.toContain('-secret');
  });
});

describe('a failed login names its cause:', () => {
  async function expectProblem(problem: string, exitCode: number, env: Variables, ...flags: string[]): Promise<string> {
    const failure = await failToRead(env, ...flags);
    expect(failure, failure.message).toMatchObject({ exitCode, details: { scheme: 'kerberos', problem } });
    return failure.suggestions.join('\n');
  }

  it('no ticket', async () => {
    expect(await expectProblem('no-ticket', 11, { ...anonymous, ZKD_AUTH: 'kerberos' })).toContain('kinit');
  });

  it('the ticket of another user than the requested one', async () => {
    expect(await expectProblem('no-ticket', 11, { ...alice, ZKD_AUTH: 'kerberos:bob' })).toContain('kinit bob');
  });

  it('an expired ticket', async () => {
    const ticket = await realm.kinit('alice', keytab, '2s');
    await realm.waitForExpiry(ticket);
    expect(await expectProblem('ticket-expired', 11, { ...alice, ...ticket })).toContain('kinit');
  });

  it('a keytab whose key was replaced, and then one whose principal was removed', async () => {
    const old = await realm.addPrincipals('old.keytab', 'carol');
    await realm.admin('cpw -randkey carol');
    await expectProblem('outdated-keytab', 11, anonymous, '--auth-file', old);
    await realm.admin('delprinc carol');
    await expectProblem('unknown-client', 11, anonymous, '--auth-file', old);
  });

  it('a ticket for another server', async () => {
    await realm.addPrincipals('other.keytab', 'zookeeper/other');
    await expectProblem('ticket-rejected', 11, alice, '--server-principal', 'zookeeper/other');
  });

  it('a server without Kerberos', async () => {
    const { cluster } = await ensembles.share();
    await expectProblem(
      'no-kerberos',
      11,
      alice,
      '--connect',
      cluster.connect,
      '--server-principal',
      'zookeeper/localhost',
    );
  });

  it('a KDC that is down', async () => {
    const env = { ...anonymous, KRB5_CONFIG: realm.write('down.conf', krb5Conf(await freePort())) };
    await expectProblem('kdc-unavailable', 6, env, '--auth-file', keytab);
  });

  it('a silent KDC, long before the library would give up', async () => {
    const flags = ['--auth-file', keytab, '--session-timeout', '4s'];
    const failure = await realm.whileSilent(() => failToRead(anonymous, ...flags));
    expect(failure).toMatchObject({
      exitCode: 6,
      message: expect.stringContaining('no KDC responded within 2') as string,
    });
  });

  it('a library that cannot be loaded', async () => {
    realm.write('libgssapi_krb5.so.2', '');
    const suggestions = await expectProblem('no-library', 1, { ...alice, LD_LIBRARY_PATH: realm.folder }).finally(() =>
      rmSync(join(realm.folder, 'libgssapi_krb5.so.2')),
    );
    expect(suggestions).toContain('libgssapi-krb5-2');
  });

  it('a package from another platform, while a complete one needs nothing outside its own files', async () => {
    const copy = join(realm.folder, 'zkd');
    for (const part of ['bin', 'dist', 'package.json']) cpSync(join(root, part), join(copy, part), { recursive: true });
    const read = async () =>
      resultOf(
        await execa('node', [join(copy, 'bin/run.js'), 'znode', 'get', '/hbase', '--json'], {
          env: alice,
          reject: false,
        }),
      );
    expect(await read()).toMatchObject({ exitCode: 0 });
    rmSync(join(copy, 'dist/node_modules'), { recursive: true });
    expect(failureOf(await read())).toMatchObject({ exitCode: 1, details: { problem: 'no-binding' } });
  });

  it.each(['', 'sasl:alice:wonder'])('the credentials "%s" instead of Kerberos', async (credentials) => {
    const { exitCode, suggestions } = await failToRead({ ...anonymous, ZKD_AUTH: credentials });
    expect(exitCode).toBe(11);
    expect(suggestions[0]).toContain('ZKD_AUTH=kerberos');
  });
});

// This test comes last, because it leaves a server down.
it('a watch with a keytab waits for the KDC after its server has died, and then logs in to another', async () => {
  await succeed(['znode', 'create', '/watched', 'first', '--acl', 'sasl:alice:cdrwa'], { env: alice });
  const workingConfig = readFileSync(realm.env.KRB5_CONFIG);
  const env = { ...anonymous, KRB5_CONFIG: realm.write('watch.conf', workingConfig) };
  const watch = followZkd(['znode', 'watch', '/watched', '--auth-file', keytab], { env });
  await watch.waitForOutput('Watching');
  realm.write('watch.conf', krb5Conf(await freePort()));
  await docker('kill', (await findWatchedServer(ensemble)).container);
  await watch.waitForOutput('no KDC can be reached');
  realm.write('watch.conf', workingConfig);
  await watch.waitForOutput('Connected again');
  await succeed(['znode', 'set', '/watched', 'second'], { env: alice });
  await watch.waitForOutput('changed');
});

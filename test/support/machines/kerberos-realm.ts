/** A Kerberos realm with a real KDC, which listens only on loopback and keeps everything in a temporary folder. */
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { waitUntil } from '../../../src/runtime/async/retry-until.js';
import { freePort } from '../free-port.js';
import type { Ensembles } from '../scenario.js';
import { CACHE } from './machine.js';

export const REALM = 'ZKD.TEST';
const PROGRAMS = join(CACHE, 'kerberos');

export interface Realm {
  /** Containers mount this folder at the same path, so its files mean the same to Java and to zkd. */
  readonly folder: string;
  /** The variables that select the realm, and a ticket cache that does not exist. */
  readonly env: { readonly KRB5_CONFIG: string; readonly KRB5CCNAME: string };
  /** Writes a file into the folder, and returns its path. */
  write(name: string, content: string | Buffer): string;
  /** Runs a command of kadmin. */
  admin(query: string): Promise<void>;
  /** Creates principals, and returns the path of a keytab with their keys. */
  addPrincipals(keytabName: string, ...principals: readonly string[]): Promise<string>;
  /** Gets a ticket into a new cache, and returns the variables that select it. */
  kinit(principal: string, keytab: string, lifetime?: string): Promise<Realm['env']>;
  waitForExpiry(env: Realm['env']): Promise<void>;
  /** Runs `work` while the KDC is frozen: it receives requests, but does not respond. */
  whileSilent<T>(work: () => Promise<T>): Promise<T>;
}

/** The configuration turns off the library's lookups in DNS, as Red Hat's default does. */
export const krb5Conf = (port: number): string => `[libdefaults]
default_realm = ${REALM}
dns_lookup_kdc = false
dns_lookup_realm = false
dns_canonicalize_hostname = false
qualify_shortname = ""
rdns = false
[realms]
${REALM} = {
  kdc = 127.0.0.1:${port}
}
`;

const kdcConf = (folder: string, port: number): string => `[kdcdefaults]
kdc_listen = 127.0.0.1:${port}
kdc_tcp_listen = 127.0.0.1:${port}
[dbmodules]
db_module_dir = ${PROGRAMS}/lib/krb5/plugins/kdb
[realms]
${REALM} = {
  database_name = ${folder}/principals
  key_stash_file = ${folder}/stash
  default_principal_flags = +preauth
}
[logging]
kdc = FILE:${folder}/kdc.log
`;

export async function waitFor(event: string, hasHappened: () => Promise<boolean>): Promise<void> {
  if (!(await waitUntil(hasHappened, { timeoutMs: 90_000, intervalMs: 200 })))
    throw new Error(`Waited in vain for ${event}`);
}

export async function startRealm({ defer }: Pick<Ensembles, 'defer'>): Promise<Realm> {
  const folder = mkdtempSync(join(tmpdir(), 'zkd-realm-'));
  defer(async () => rmSync(folder, { recursive: true, force: true }));
  const write = (name: string, content: string | Buffer): string => {
    writeFileSync(join(folder, name), content);
    return join(folder, name);
  };
  const port = await freePort();
  const env = { KRB5_CONFIG: write('krb5.conf', krb5Conf(port)), KRB5CCNAME: `FILE:${folder}/no-cache` };
  const profile = write('kdc.conf', kdcConf(folder, port));
  const log = write('kdc.log', '');
  const run = (program: string, args: readonly string[], variables = env) =>
    execa(join(PROGRAMS, 'bin', program), args, {
      // The KDC would translate its log.
      env: { ...variables, KRB5_KDC_PROFILE: profile, LD_LIBRARY_PATH: join(PROGRAMS, 'lib'), LC_ALL: 'C' },
    });
  const admin = async (query: string): Promise<void> => {
    await run('kadmin.local', query.split(' '));
  };

  await run('kdb5_util', ['create', '-s', '-P', 'master']);
  const kdc = run('krb5kdc', ['-n']);
  const ended = kdc.catch(() => undefined);
  defer(async () => {
    kdc.kill('SIGKILL');
    await ended;
  });
  await waitFor('the start of the KDC', async () => readFileSync(log, 'utf8').includes('commencing operation'));
  // The servers run as another user.
  chmodSync(folder, 0o755);

  let cacheCount = 0;
  return {
    folder,
    env,
    write,
    admin,
    async addPrincipals(keytabName, ...principals) {
      const keytab = join(folder, keytabName);
      for (const principal of principals) await admin(`addprinc -randkey ${principal}`);
      await admin(`ktadd -k ${keytab} ${principals.join(' ')}`);
      chmodSync(keytab, 0o644);
      return keytab;
    },
    async kinit(principal, keytab, lifetime = '1h') {
      cacheCount += 1;
      const variables = { ...env, KRB5CCNAME: `FILE:${folder}/cache-${cacheCount}` };
      await run('kinit', ['-l', lifetime, '-k', '-t', keytab, principal], variables);
      return variables;
    },
    async waitForExpiry(variables) {
      const hasExpired = (): Promise<boolean> =>
        run('klist', ['-s'], variables).then(
          () => false,
          () => true,
        );
      await waitFor('the expiry of the ticket', hasExpired);
      // The library still uses a ticket during the second in which klist first reports its end.
      const second = Math.floor(Date.now() / 1000);
      await waitFor('the end of that second', async () => Math.floor(Date.now() / 1000) > second + 1);
    },
    async whileSilent(work) {
      kdc.kill('SIGSTOP');
      try {
        return await work();
      } finally {
        kdc.kill('SIGCONT');
      }
    },
  };
}

/** Finds the login that ZooKeeper's Java client would take from a JAAS file. */
import { existsSync } from 'node:fs';
import { sep } from 'node:path';
import { findAccount, findHomeFolder } from '../../../runtime/account.js';
import { checkEncoding } from '../../../runtime/text/encoding-problems.js';
import { kerberosCredential, type Credential } from '../../../zookeeper/index.js';
import { fileError } from './file-error.js';
import { parseJaas, type LoginModule } from './jaas-syntax.js';
import { readKeytabLogin } from './keytab-login.js';

const DEFAULT_KEYTAB = '/etc/krb5.keytab';

interface SystemProperty {
  readonly read: () => string | undefined;
  /** Why the property may have no value. */
  readonly problem?: string;
}

/** The system properties that every JVM has. Others would come from the command line of Java. */
const PROPERTIES: ReadonlyMap<string, SystemProperty> = new Map<string, SystemProperty>([
  ['user.home', { read: findHomeFolder, problem: 'this user has no home folder' }],
  ['user.name', { read: () => findAccount()?.username, problem: 'this user has no entry in /etc/passwd' }],
  ['user.dir', { read: () => process.cwd() }],
  ['file.separator', { read: () => sep }],
  ['/', { read: () => sep }],
]);

type ReadOption = (name: string) => string | undefined;

const isKerberos = ({ className }: LoginModule): boolean => className.endsWith('.Krb5LoginModule');

/** Besides DigestLoginModule, Kafka's PlainLoginModule is common. The client takes the password of any module. */
const hasPassword = ({ options }: LoginModule): boolean => options.has('username') && options.has('password');

export async function readJaasLogin(text: string, file: string, section = 'Client'): Promise<Credential> {
  const sections = parseJaas(text, file);
  const modules = sections.get(section);
  if (!modules) {
    const names = [...sections.keys()].map((name) => JSON.stringify(name)).join(', ') || 'none';
    throw fileError(
      file,
      `has no JAAS section ${JSON.stringify(section)}. Its sections: ${names}`,
      'To use another section, set zookeeper.sasl.clientconfig=NAME in the file of --client-config',
    );
  }
  const login = modules.find((module) => isKerberos(module) || hasPassword(module));
  if (!login)
    throw fileError(file, `has neither a Krb5LoginModule nor a username and password in the section "${section}"`);
  const readOption: ReadOption = (name) => expandOption(login, name, file);
  return isKerberos(login) ? readKerberosLogin(readOption, file) : readPasswordLogin(readOption, file);
}

/** Returns the value of an option, in which `${name}` stands for a system property. */
function expandOption({ options, lines }: LoginModule, option: string, file: string): string | undefined {
  checkEncoding(options.get(option) ?? '', file, lines.get(option) ?? 1);
  return options.get(option)?.replace(/\$\{([^{}]*)\}/g, (_, name: string) => {
    const property = PROPERTIES.get(name);
    const value = property?.read();
    if (value !== undefined) return value;
    const cause = property?.problem ?? 'zkd does not know its value';
    const problem = `refers to a system property of Java in the option "${option}", and ${cause}`;
    throw fileError(file, problem, 'Replace the reference with the value');
  });
}

function readPasswordLogin(readOption: ReadOption, file: string): Credential {
  const user = readOption('username') ?? '';
  if (user.includes(':')) throw fileError(file, 'has a username with a colon, which zkd does not support');
  return { scheme: 'sasl', credential: `${user}:${readOption('password') ?? ''}` };
}

async function readKerberosLogin(readOption: ReadOption, file: string): Promise<Credential> {
  const isSet = (name: string): boolean => readOption(name)?.toLowerCase() === 'true';
  const readPath = (name: string): string | undefined => readOption(name)?.replace(/^file:(\/\/)?/i, '');
  const principal = readOption('principal');
  const keytab = isSet('useKeyTab') ? (readPath('keyTab') ?? DEFAULT_KEYTAB) : undefined;
  const usesCache = isSet('useTicketCache');
  // With both, Java falls back from the cache to the keytab. The principal is the same, and a keytab does not expire.
  if (keytab !== undefined && (!usesCache || (principal !== undefined && existsSync(keytab))))
    return readKeytabLogin(keytab, principal);
  if (usesCache) return kerberosCredential({ principal, ticketCache: readPath('ticketCache') });
  throw fileError(
    file,
    'has a Krb5LoginModule with neither useKeyTab=true nor useTicketCache=true',
    'zkd does not prompt for a Kerberos password. Run kinit, and set useTicketCache=true',
  );
}

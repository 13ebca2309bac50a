/**
 * Finds the credentials for the registry of an image. Like `docker pull`, it uses the entry in DOCKER_AUTH_CONFIG, or
 * else that registry's credential helper (`credHelpers`), or else the helper for all registries (`credsStore`), or else
 * the entries in config.json (`auths`). The file format and the helper protocol follow docker/cli 20.10-28 and
 * docker-credential-helpers.
 */
import { messageOf } from '../errors.js';
import { runHelper } from '../runtime/process/run-helper.js';
import { readAuthVariable } from './auth-variable.js';
import { getEntry, getField, readDockerConfig, type Machine } from './docker-config.js';

/** The credentials in the format of the `X-Registry-Auth` header. */
export interface RegistryCredentials {
  readonly serveraddress: string;
  readonly username?: string;
  readonly password?: string;
  readonly identitytoken?: string;
}

/** The result of looking up the credentials for a registry. */
export interface CredentialLookup {
  readonly registry: string;
  readonly credentials: RegistryCredentials | null;
  /** Why the variable or the stored credentials could not be read, or null. It never contains a secret. */
  readonly problem: string | null;
  /** Whether the credentials are those of DOCKER_AUTH_CONFIG. */
  readonly isFromVariable?: boolean;
}

const DOCKER_HUB = 'docker.io';
/** The key under which `docker login` stores the credentials for Docker Hub. */
const DOCKER_HUB_KEY = 'https://index.docker.io/v1/';
/** The timeout is long because a credential helper may prompt the user to unlock a keyring. */
const HELPER_TIMEOUT_MS = 60_000;
/** A helper returns this user name if the secret is an identity token. */
const TOKEN_USER = '<token>';

/** Returns the registry's host, with its port if there is one: `docker.io` for `zookeeper:3.9`. */
export function registryOf(reference: string): string {
  const [first = '', ...rest] = reference.split('/');
  const isHost = rest.length > 0 && (/[.:]/.test(first) || first === 'localhost');
  return !isHost || first === 'index.docker.io' ? DOCKER_HUB : first;
}

/**
 * Looks up the credentials for an image. Never rejects, because most images need no credentials. If an image does need
 * them, its pull reports the failure.
 */
export async function findCredentials(
  reference: string,
  machine: Machine,
  query: typeof queryHelper = queryHelper,
  signal?: AbortSignal,
): Promise<CredentialLookup> {
  const registry = registryOf(reference);
  const key = registry === DOCKER_HUB ? DOCKER_HUB_KEY : registry;
  const { logins, problem } = readAuthVariable(machine.env);
  const login = logins.get(key);
  if (login) return { registry, credentials: { serveraddress: key, ...login }, problem, isFromVariable: true };
  try {
    const file = readDockerConfig(machine);
    const helper = getEntry(getField(file, 'credHelpers'), key) ?? getField(file, 'credsStore');
    const hasHelper = typeof helper === 'string' && helper !== '';
    const credentials = hasHelper
      ? await query(helper, key, machine, signal)
      : storedCredentials(getField(file, 'auths'), key);
    return { registry, credentials, problem };
  } catch (error) {
    const problems = [problem, messageOf(error)].filter(Boolean);
    return { registry, credentials: null, problem: problems.join('; ') };
  }
}

/** Returns the host in a key of `auths`. Old versions of docker stored complete URLs there. */
const hostOf = (key: string): string => key.replace(/^https?:\/\//, '').replace(/\/.*/s, '');

function storedCredentials(auths: unknown, key: string): RegistryCredentials | null {
  if (typeof auths !== 'object' || auths === null) return null;
  const name = key in auths ? key : Object.keys(auths).find((storedKey) => hostOf(storedKey) === hostOf(key));
  const entry = name === undefined ? undefined : getEntry(auths, name);
  const text = (field: string): string | undefined => {
    const value = getField(entry, field);
    return typeof value === 'string' && value !== '' ? value : undefined;
  };
  const identitytoken = text('identitytoken');
  if (identitytoken !== undefined) return { serveraddress: key, identitytoken };
  const decodedAuth = Buffer.from(text('auth') ?? '', 'base64').toString('utf8');
  const [, user, secret] = /^([^:]*):(.*)$/s.exec(decodedAuth) ?? [];
  const username = user ?? text('username');
  const password = secret?.replace(/\0+$/, '') ?? text('password');
  return username === undefined || password === undefined ? null : { serveraddress: key, username, password };
}

/** Runs `docker-credential-NAME get`. Returns null if the helper has no credentials for this registry. */
async function queryHelper(
  name: string,
  key: string,
  { env }: Machine,
  signal?: AbortSignal,
): Promise<RegistryCredentials | null> {
  const program = `docker-credential-${name}`;
  const { stdout, outcome } = await runHelper([program, 'get'], {
    input: `${key}\n`,
    env,
    timeoutMs: HELPER_TIMEOUT_MS,
    signal,
  });
  if (outcome === 'not-installed') throw new Error(`the credential helper ${program} is not installed`);
  if (outcome === 'failed' && /credentials not found/i.test(stdout)) return null;
  if (outcome === 'failed') throw new Error(`the credential helper ${program} failed`);
  let found: unknown;
  try {
    found = JSON.parse(stdout);
  } catch {
    throw new Error(`the credential helper ${program} did not return valid JSON`);
  }
  const username = getField(found, 'Username');
  const password = getField(found, 'Secret');
  if (typeof username !== 'string' || typeof password !== 'string' || password === '') return null;
  return username === TOKEN_USER
    ? { serveraddress: key, identitytoken: password }
    : { serveraddress: key, username, password };
}

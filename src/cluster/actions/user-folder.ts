/** The folder with a user's files. It is the only place that has the user's key. */
import { X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readFile, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { loadTlsFiles } from '../../connection/index.js';
import type { Engine, FileEntry } from '../../engine/index.js';
import { messageOf, ZkdError } from '../../errors.js';
import { replaceFile } from '../../runtime/replace-file.js';
import { parseConnectString, type ServerAddress, type TlsOptions } from '../../zookeeper/index.js';
import { clientSettings, VARIABLES_FILE, zkdVariables, type ClientFiles } from '../member/client-settings.js';
import { formatIdentity, type Identity } from '../model/keys.js';
import type { UserCertificate } from '../model/security.js';
import { checkCreatable } from '../../runtime/check-writable.js';

const OWN = 'user.pem';
const AUTHORITY = 'ca.pem';
/** A renewed key until all members trust it: Java clients read theirs again for each connection. */
const NEXT = 'user.next.pem';

const filesIn = (folder: string): ClientFiles => ({ own: join(folder, OWN), authority: join(folder, AUTHORITY) });

const certificateIn = (file: string): Promise<X509Certificate | undefined> =>
  readFile(file)
    .then((pem) => new X509Certificate(pem))
    .catch(() => undefined);

export class UserFolder {
  constructor(readonly path: string) {}

  /** Those of these certificates whose keys are here. */
  async find(users: readonly UserCertificate[]): Promise<Record<'own' | 'next', UserCertificate | undefined>> {
    const [own, next] = (await Promise.all([OWN, NEXT].map((name) => certificateIn(join(this.path, name))))).map(
      (found) => users.find(({ issuer }) => found?.verify(new X509Certificate(issuer).publicKey)),
    );
    return { own, next };
  }

  async readCertificates(): Promise<Record<'own' | 'authority', X509Certificate | undefined>> {
    const [own, authority] = await Promise.all([OWN, AUTHORITY].map((name) => certificateIn(join(this.path, name))));
    return { own, authority };
  }

  /** Returns the addresses in `zkd.env`; none if it is missing or not valid. */
  async readServers(): Promise<readonly ServerAddress[]> {
    try {
      const variables = await readFile(join(this.path, VARIABLES_FILE), 'utf8');
      return parseConnectString(/^ZKD_CONNECT='?(.*?)'?$/m.exec(variables)?.[1] ?? '').servers;
    } catch {
      return [];
    }
  }

  async readTls(): Promise<TlsOptions> {
    const { own, authority } = filesIn(this.path);
    const { readTlsFiles } = await loadTlsFiles();
    return readTlsFiles({ ca: authority, cert: own, key: own, passphrases: [], prefix: 'tls' });
  }

  /** Returns the variables of `zkd.env`. */
  variables(connect: string): Readonly<Record<string, string>> {
    return zkdVariables(filesIn(this.path), connect);
  }

  /** Copies the keys and their CA into a new subfolder, and returns its path. Undefined if there is no key. */
  async saveKeys(): Promise<string | undefined> {
    const keys = [OWN, NEXT].filter((name) => existsSync(join(this.path, name)));
    if (keys.length === 0) return undefined;
    const failed = (error: unknown): Promise<never> => Promise.reject(this.#unwritable(error));
    const copy = new UserFolder(await mkdtemp(join(this.path, 'replaced-')).catch(failed));
    for (const name of [AUTHORITY, ...keys])
      await copy.#write(name, await readFile(join(this.path, name), 'utf8').catch(failed), 0o600);
    await rm(join(this.path, NEXT), { force: true });
    return copy.path;
  }

  /** Rejects with `usage` if files cannot be written here. */
  async checkWritable(): Promise<void> {
    await checkCreatable(this.path).catch((error: unknown) => Promise.reject(this.#unwritable(error)));
  }

  /** Describes what will be written, as a line of a plan. */
  describeWrite(hasNewKey: boolean): string {
    if (!hasNewKey) return `write the settings in ${this.path}, and keep the key`;
    const isReplaced = existsSync(join(this.path, OWN));
    return `${isReplaced ? 'replace the' : 'write a'} key and settings in ${this.path}`;
  }

  async writeSettings(authority: string, connect: string): Promise<void> {
    await mkdir(this.path, { recursive: true }).catch((error: unknown) => Promise.reject(this.#unwritable(error)));
    for (const [name, text] of Object.entries({
      [AUTHORITY]: authority,
      ...clientSettings(filesIn(this.path), connect),
    }))
      await this.#write(name, text, 0o644);
  }

  writeKey(identity: Identity, as: 'own' | 'next'): Promise<void> {
    return this.#write(as === 'own' ? OWN : NEXT, formatIdentity(identity), 0o600);
  }

  async useNext(): Promise<void> {
    await rename(join(this.path, NEXT), join(this.path, OWN));
  }

  #write(name: string, text: string, mode: number): Promise<void> {
    const how = {
      temporaryPathOf: (target: string) => `${target}.part`,
      toWriteError: (error: unknown) => this.#unwritable(error),
    };
    return replaceFile(join(this.path, name), how, (write, handle) => write(text).then(() => handle.chmod(mode)));
  }

  #unwritable(error: unknown): ZkdError {
    return new ZkdError('usage', `Cannot write into "${this.path}": ${messageOf(error)}`, {
      details: { file: this.path },
    });
  }
}

/** Where containers have the files of their user. */
const INSIDE = '/zkd-user';

/**
 * A user's files and variables for a container. Every user of the container can read them: that of an image is unknown.
 */
export async function readUserFolder(
  folder: string,
  connect: string,
): Promise<{ readonly files: readonly FileEntry[]; readonly env: Readonly<Record<string, string>> }> {
  const { ca, cert, key } = await new UserFolder(folder).readTls();
  const texts = {
    [AUTHORITY]: String(ca),
    [OWN]: `${String(key)}${String(cert)}`,
    ...clientSettings(filesIn(INSIDE), connect),
  };
  return {
    files: folderInside(Object.entries(texts).map(([name, content]) => [`${INSIDE}/${name}`, content])),
    env: zkdVariables(filesIn(INSIDE), connect),
  };
}

const folderInside = (files: Iterable<readonly [string, string | Buffer]>): FileEntry[] =>
  [{ path: INSIDE, mode: 0o755 }, ...Array.from(files, ([path, content]) => ({ path, content, mode: 0o444 }))].map(
    (file) => ({ ...file, uid: 0, gid: 0 }),
  );

/** From one container into another, if it has these files. */
export async function copyUserFolder(engine: Engine, from: string, to: string): Promise<void> {
  const files = await engine.readFiles(from, INSIDE);
  if (files.size > 0) await engine.writeFiles(to, folderInside(files));
}

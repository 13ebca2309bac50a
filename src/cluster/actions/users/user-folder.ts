/** Reads and writes the folder with a user's files, which holds the only copy of the user's key. */
import { X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdtemp, readFile, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { loadTlsFiles } from '../../../servers/connection/index.js';
import { messageOf, ZkdError } from '../../../errors.js';
import { replaceFile } from '../../../runtime/replace-file.js';
import { parseConnectString, type ServerAddress, type TlsOptions } from '../../../zookeeper/index.js';
import { clientSettingsFiles, VARIABLES_FILE, zkdVariables, type ClientFiles } from '../../member/client-settings.js';
import { formatIdentity, type Identity } from '../../model/keys.js';
import type { UserCertificate } from '../../model/security.js';
import { checkCreatable } from '../../../runtime/check-writable.js';
import { createIgnoredFolder, SHARED_FOLDER_MODE } from '../../../runtime/folders.js';
import { ignoreError, logIgnoredError } from '../../../runtime/ignore-error.js';

export const KEY_FILE = 'user.pem';
export const CA_FILE = 'ca.pem';
/** Holds a renewed key until all members trust it, because Java clients reread `user.pem` for each connection. */
const NEXT_KEY_FILE = 'user.next.pem';

export const filesIn = (folder: string): ClientFiles => ({
  identity: join(folder, KEY_FILE),
  ca: join(folder, CA_FILE),
});

const readCertificate = (file: string): Promise<X509Certificate | undefined> =>
  readFile(file)
    .then((pem) => new X509Certificate(pem))
    .catch(ignoreError('A file that is missing or invalid has no certificate'));

export class UserFolder {
  constructor(readonly path: string) {}

  /** Finds the certificates that match the folder's current key (`own`) and its renewed key (`next`). */
  async find(users: readonly UserCertificate[]): Promise<Record<'own' | 'next', UserCertificate | undefined>> {
    const findInFile = async (name: string): Promise<UserCertificate | undefined> => {
      const certificate = await readCertificate(join(this.path, name));
      return users.find(({ issuer }) => certificate?.verify(new X509Certificate(issuer).publicKey));
    };
    const [own, next] = await Promise.all([findInFile(KEY_FILE), findInFile(NEXT_KEY_FILE)]);
    return { own, next };
  }

  async readCertificates(): Promise<Record<'own' | 'ca', X509Certificate | undefined>> {
    const [own, ca] = await Promise.all([KEY_FILE, CA_FILE].map((name) => readCertificate(join(this.path, name))));
    return { own, ca };
  }

  /** Returns the addresses in `zkd.env`, or an empty list if that file is missing or invalid. */
  async readServers(): Promise<readonly ServerAddress[]> {
    try {
      const variables = await readFile(join(this.path, VARIABLES_FILE), 'utf8');
      const connect = /^ZKD_CONNECT='?(.*?)'?$/m.exec(variables)?.[1] ?? '';
      return parseConnectString(connect).servers;
    } catch (error) {
      logIgnoredError('The folder does not say which servers it is for', error);
      return [];
    }
  }

  async readTls(): Promise<TlsOptions> {
    const { identity, ca } = filesIn(this.path);
    const { readTlsFiles } = await loadTlsFiles();
    return readTlsFiles({ ca, cert: identity, key: identity, passphrases: [], prefix: 'tls' });
  }

  /** Returns the variables of `zkd.env`. */
  variables(connect: string): Readonly<Record<string, string>> {
    return zkdVariables(filesIn(this.path), connect);
  }

  /** Copies the keys and their CA into a new subfolder. Returns its path, or undefined if there is no key. */
  async archiveKeys(): Promise<string | undefined> {
    const keys = [KEY_FILE, NEXT_KEY_FILE].filter((name) => existsSync(join(this.path, name)));
    if (keys.length === 0) return undefined;
    const fail = (error: unknown): Promise<never> => Promise.reject(this.#writeError(error));
    const copy = new UserFolder(await mkdtemp(join(this.path, 'replaced-')).catch(fail));
    for (const name of [CA_FILE, ...keys]) {
      const content = await readFile(join(this.path, name), 'utf8').catch(fail);
      await copy.#write(name, content, 0o600);
    }
    await rm(join(this.path, NEXT_KEY_FILE), { force: true });
    return copy.path;
  }

  /** Rejects with `usage` if files cannot be written here. */
  async checkWritable(): Promise<void> {
    await checkCreatable(this.path).catch((error: unknown) => Promise.reject(this.#writeError(error)));
  }

  /** Describes what will be written, as a line of a plan. */
  describeWrite(hasNewKey: boolean): string {
    if (!hasNewKey) return `write the settings in ${this.path}, and keep the key`;
    const isReplaced = existsSync(join(this.path, KEY_FILE));
    return `${isReplaced ? 'replace the' : 'write a'} key and settings in ${this.path}`;
  }

  async writeSettings(caCertificate: string, connect: string): Promise<void> {
    await createIgnoredFolder(this.path, SHARED_FOLDER_MODE).catch((error: unknown) =>
      Promise.reject(this.#writeError(error)),
    );
    const files = { [CA_FILE]: caCertificate, ...clientSettingsFiles(filesIn(this.path), connect) };
    for (const [name, text] of Object.entries(files)) await this.#write(name, text, 0o644);
  }

  writeKey(identity: Identity, slot: 'own' | 'next'): Promise<void> {
    return this.#write(slot === 'own' ? KEY_FILE : NEXT_KEY_FILE, formatIdentity(identity), 0o600);
  }

  async activateNextKey(): Promise<void> {
    await rename(join(this.path, NEXT_KEY_FILE), join(this.path, KEY_FILE));
  }

  #write(name: string, text: string, mode: number): Promise<void> {
    const options = {
      temporaryPathOf: (target: string) => `${target}.part`,
      toWriteError: (error: unknown) => this.#writeError(error),
    };
    return replaceFile(join(this.path, name), options, (write, handle) => write(text).then(() => handle.chmod(mode)));
  }

  #writeError(error: unknown): ZkdError {
    return new ZkdError('usage', `Cannot write to "${this.path}": ${messageOf(error)}`, {
      details: { file: this.path },
    });
  }
}

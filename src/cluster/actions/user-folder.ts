/** The folder with a user's files. It is the only place that has the user's key. */
import { X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readFile, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { loadTlsFiles } from '../../connection/index.js';
import type { Engine, FileEntry } from '../../engine/index.js';
import { messageOf, ZkdError } from '../../errors.js';
import { replaceFile } from '../../runtime/replace-file.js';
import { clientSettings, zkdVariables, type ClientFiles } from '../member/client-settings.js';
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

  /** Files of an earlier ensemble of this name may be replaced, but no other key. */
  async refuseForeign(cluster: string): Promise<void> {
    const [own, authority] = await Promise.all([OWN, AUTHORITY].map((name) => certificateIn(join(this.path, name))));
    if ((!own && !authority) || authority?.subject.startsWith(`CN=zkd ${cluster} `)) return;
    throw new ZkdError('conflict', `Folder "${this.path}" has certificates that are not for ensemble "${cluster}"`, {
      suggestions: ['Give another folder with --out'],
      details: { file: this.path },
    });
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
      partOf: (target: string) => `${target}.part`,
      unwritable: (error: unknown) => this.#unwritable(error),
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
  const { own, authority } = filesIn(folder);
  const { ca, cert, key } = await (
    await loadTlsFiles()
  ).readTlsFiles({ ca: authority, cert: own, key: own, passphrases: [], prefix: 'tls' });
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

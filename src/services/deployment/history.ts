/**
 * Stores the settings from before the last rollout in a file in each container, so that they disappear with the
 * service. The file is encrypted with a key derived from the network's id, which programs in the containers cannot see.
 * Otherwise those programs could read an old secret, or make an undo mount a path of the host.
 */
import { createCipheriv, createDecipheriv, createHash, randomBytes } from 'node:crypto';
import type { ContainerSpec, ContainerSummary, Engine } from '../../engine/index.js';
import { hasReason } from '../../errors.js';
import { SERVICE_LABEL } from '../registry/index.js';
import { forEachConcurrently } from '../../runtime/async/work-pool.js';
import { newerFormatError, parseStoredObject } from '../../runtime/stored-format.js';
import { MIB } from '../../runtime/bytes.js';
import { ignoreError, logIgnoredError } from '../../runtime/ignore-error.js';

const HISTORY_PATH = '/.zkd-rollout';
const VERSION = 1;
const CIPHER = 'aes-256-gcm';
const MAX_BYTES = 64 * MIB;
const CONCURRENCY = 4;

/** The current or desired configuration of a container. `spec` has its final name. */
export interface Revision {
  readonly spec: ContainerSpec;
  /** The id of the image; undefined if it has not been pulled yet. */
  readonly imageId: string | undefined;
}

export interface History {
  /** A counter that grows with each write. If the containers' files differ, the one with the highest value is valid. */
  readonly sequence: number;
  /**
   * Whether the rollout has finished. If it has not, the next rollout keeps `previous` unchanged, so that an undo never
   * returns to a half-finished state.
   */
  readonly isFinished: boolean;
  readonly previous: readonly Revision[];
  /** Names of the containers that the rollout adds and removes. */
  readonly added: readonly string[];
  readonly removed: readonly string[];
}

async function findKey(engine: Engine, { labels }: ContainerSummary): Promise<Buffer | undefined> {
  const [network] = await engine.listNetworks({ name: labels[SERVICE_LABEL.network] ?? '' });
  return network && createHash('sha256').update(`${network.id} ${labels[SERVICE_LABEL.service]}`).digest();
}

function encrypt(history: History, key: Buffer): string {
  const nonce = randomBytes(12);
  const cipher = createCipheriv(CIPHER, key, nonce);
  const data = Buffer.concat([cipher.update(JSON.stringify(history)), cipher.final()]);
  return JSON.stringify({
    version: VERSION,
    nonce: nonce.toString('base64'),
    tag: cipher.getAuthTag().toString('base64'),
    data: data.toString('base64'),
  });
}

/** Decrypts a history file. Returns undefined if it was modified, or comes from another service or network. */
function decrypt(fields: Readonly<Record<string, unknown>>, key: Buffer): History | undefined {
  const bytesOf = (name: string): Buffer => Buffer.from(String(fields[name]), 'base64');
  try {
    const decipher = createDecipheriv(CIPHER, key, bytesOf('nonce'), { authTagLength: 16 });
    decipher.setAuthTag(bytesOf('tag'));
    const plaintext = Buffer.concat([decipher.update(bytesOf('data')), decipher.final()]);
    return JSON.parse(plaintext.toString()) as History;
  } catch (error) {
    logIgnoredError('A history file that cannot be authenticated must not be used', error);
    return undefined;
  }
}

async function readFile(engine: Engine, id: string): Promise<Buffer | undefined> {
  const file = await engine.findFile(id, HISTORY_PATH);
  return file && file.sizeBytes <= MAX_BYTES ? engine.readFile(id, HISTORY_PATH) : undefined;
}

const writeFile = (engine: Engine, id: string, content: string | Buffer): Promise<void> =>
  engine.writeFiles(id, [{ path: HISTORY_PATH, content, mode: 0o400, uid: 0, gid: 0 }]);

/** Returns the latest history that these containers have. Rejects with `refused` if a newer zkd has written one. */
export async function readHistory(
  engine: Engine,
  containers: readonly ContainerSummary[],
): Promise<History | undefined> {
  let latest: History | undefined;
  await forEachConcurrently(containers, CONCURRENCY, async (container) => {
    const [file, key] = await Promise.all([readFile(engine, container.id), findKey(engine, container)]);
    const fields = file && parseStoredObject(file);
    if (!fields || !key) return;
    const newer = newerFormatError(`File ${HISTORY_PATH} of container "${container.name}"`, {
      version: fields['version'],
      known: VERSION,
    });
    if (newer) throw newer;
    const history = decrypt(fields, key);
    if (history && history.sequence > (latest?.sequence ?? 0)) latest = history;
  });
  return latest;
}

export async function writeHistory(
  engine: Engine,
  containers: readonly ContainerSummary[],
  history: History,
): Promise<void> {
  await forEachConcurrently(containers, CONCURRENCY, async (container) => {
    const key = await findKey(engine, container);
    if (!key) return;
    await writeFile(engine, container.id, encrypt(history, key)).catch(
      ignoreError('A removed container needs no history', { only: (error) => hasReason(error, 'no-such-container') }),
    );
  });
}

/** Copies the history file to a new container, before the old one is removed. */
export async function copyHistory(engine: Engine, from: string, to: string): Promise<void> {
  const file = await readFile(engine, from);
  if (file) await writeFile(engine, to, file);
}

interface Changes {
  readonly present: readonly Revision[];
  readonly added: readonly string[];
  readonly removed: readonly string[];
}

/** Returns the history to write before the first change of a rollout. */
export function startHistory(last: History | undefined, { present, added, removed }: Changes): History {
  const unfinished = last?.isFinished === false ? last : { previous: [], added: [], removed: [] };
  const known = new Set([...unfinished.previous.map(({ spec }) => spec.name), ...unfinished.added]);
  const previous = [...unfinished.previous, ...present.filter(({ spec }) => !known.has(spec.name))];
  const existed = (name: string): boolean => previous.some(({ spec }) => spec.name === name);
  return {
    sequence: (last?.sequence ?? 0) + 1,
    isFinished: false,
    previous,
    added: [...new Set([...unfinished.added, ...added])].filter((name) => !existed(name)),
    removed: [...new Set([...unfinished.removed, ...removed])].filter(existed),
  };
}

/**
 * Verifies data by loading it in a temporary ZooKeeper server. The server has no network and is removed afterwards. If
 * zkd is killed, the server exits by itself, and the next backup removes its container.
 */
import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import {
  createTemporaryContainer,
  removeTemporaryContainer,
  TEMPORARY_LIFETIME_SECONDS,
  withRandomSuffix,
  CHARSET_PROPERTY,
  temporaryServerOptions,
  valueOfSetting,
  ZOOKEEPER_UID,
  type Settings,
} from '../../cluster/index.js';
import { NON_HEAP_MEMORY_BYTES } from '../../runtime/java-memory.js';
import type { Engine } from '../../engine/index.js';
import { hasReason, ZkdError } from '../../errors.js';
import { retryUntil } from '../../runtime/async/retry-until.js';
import { step, type StepObserver } from '../../runtime/step-observer.js';
import { ContainerAccess, requireAvailable } from '../../servers/access/index.js';
import { formatHex, parseMonitor, parseServerStatus } from '../../zookeeper/index.js';
import { MIB } from '../../runtime/bytes.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { formatCount } from '../../runtime/text/plural.js';
import { findLoadedDigest, showsMissingTransactions } from '../../servers/server-log/index.js';

/**
 * The parent of both data folders. The image's volumes are not used for the data, because podman cannot unpack one
 * archive into several volumes.
 */
const DATA_ROOT = '/conf';
const PORT = 2181;
const ZOO_CFG = `dataDir=${DATA_ROOT}/data
dataLogDir=${DATA_ROOT}/datalog
clientPort=${PORT}
tickTime=2000
admin.enableServer=false
4lw.commands.whitelist=srvr,mntr
`;
/** Returns a command that sends a four-letter word. It has a timeout, because a starting server may never respond. */
const probeCommand = (word: string): string[] => [
  'timeout',
  '5',
  'bash',
  '-c',
  `exec 3<>/dev/tcp/127.0.0.1/${PORT} && printf ${word} >&3 && cat <&3`,
];

export interface VerificationServerSpec {
  readonly cluster: string;
  /** Id of the image that the ensemble runs. */
  readonly image: string;
  /** The settings with which the data was written. */
  readonly settings: Settings;
  readonly signal: AbortSignal;
}

export interface ExpectedData {
  readonly zxid: bigint;
  /** Whether the logs may contain wrong digests. If so, a digest mismatch is not a sign of damage. */
  readonly hasDisputedDigests: boolean | undefined;
}

export interface LoadedData {
  readonly znodes: number;
  /** How the loaded tree differs from the one that the files describe, if it does. */
  readonly inconsistency: string | undefined;
  /** Whether the inconsistency is a digest that does not match. */
  readonly hasWrongDigest: boolean;
  /** A checksum of the whole tree; null for servers before 3.6. */
  readonly digest: string | null;
}

export class VerificationServer {
  readonly #engine: Engine;
  readonly #id: string;
  readonly #signal: AbortSignal;
  readonly #stepName: string;
  readonly #archive = new PassThrough();
  readonly #upload: Promise<void>;

  /** Creates the container, which accepts data immediately. The caller must remove it. */
  static async create(engine: Engine, spec: VerificationServerSpec): Promise<VerificationServer> {
    const { cluster, image, settings } = spec;
    const heapMib = Math.floor(settings.heapBytes / MIB);
    const id = await createTemporaryContainer(engine, {
      cluster,
      name: withRandomSuffix(`zkd-${cluster}-backup-`),
      image,
      user: `${ZOOKEEPER_UID}:${ZOOKEEPER_UID}`,
      command: ['timeout', String(TEMPORARY_LIFETIME_SECONDS), 'zkServer.sh', 'start-foreground'],
      env: { ZK_SERVER_HEAP: String(heapMib), SERVER_JVMFLAGS: temporaryServerOptions(settings), JMXDISABLE: 'true' },
      tmpfs: { '/logs': 'mode=1777,size=64m' },
      memoryBytes: settings.memoryBytes ?? settings.heapBytes + NON_HEAP_MEMORY_BYTES,
      dropAllCapabilities: true,
      noNewPrivileges: true,
    });
    return new VerificationServer(engine, id, spec);
  }

  private constructor(engine: Engine, id: string, { settings, signal }: VerificationServerSpec) {
    const charset = valueOfSetting(settings, CHARSET_PROPERTY);
    this.#stepName = `load the data in a temporary server${charset === undefined ? '' : ` with the charset ${charset}`}`;
    this.#engine = engine;
    this.#id = id;
    this.#signal = signal;
    this.#upload = engine.writeArchive(id, DATA_ROOT, this.#archive);
    // The error is reported by `write` or `load`.
    this.#archive.on('error', () => undefined);
    this.#upload.catch((error: unknown) => this.#archive.destroy(error as Error));
  }

  /** Sends the next part of the archive, and waits while the engine cannot keep up. */
  async write(bytes: Uint8Array): Promise<void> {
    if (this.#archive.errored) throw this.#archive.errored;
    // A destroyed stream never calls the callback of `write`, whereas `once` rejects on an error.
    if (!this.#archive.write(bytes)) await once(this.#archive, 'drain');
  }

  /** Ends the archive and starts the server. Rejects with `failure` if the server cannot load all of the data. */
  load(expected: ExpectedData, observer: StepObserver): Promise<LoadedData> {
    const loadData = async (): Promise<LoadedData> => {
      await this.#start();
      return this.#inspectData(expected, observer);
    };
    return step({ observer, signal: this.#signal }, this.#stepName, loadData, {
      isSuccess: ({ inconsistency }) => inconsistency === undefined,
      note: ({ znodes, inconsistency }) => inconsistency ?? formatCount(znodes, 'znode'),
    });
  }

  async #start(): Promise<void> {
    this.#archive.end();
    await this.#upload;
    const owner = { mode: 0o644, uid: ZOOKEEPER_UID, gid: ZOOKEEPER_UID };
    await this.#engine.writeFiles(this.#id, [{ path: `${DATA_ROOT}/zoo.cfg`, content: ZOO_CFG, ...owner }]);
    await this.#engine.startContainer(this.#id);
  }

  /** Waits until the server serves requests, and compares what it has loaded with the expected data. */
  async #inspectData({ zxid, hasDisputedDigests }: ExpectedData, observer: StepObserver): Promise<LoadedData> {
    const options = { timeoutMs: TEMPORARY_LIFETIME_SECONDS * 1000, intervalMs: 200, signal: this.#signal };
    const status = (await retryUntil(() => this.#probe('srvr'), options)) ?? '';
    const metrics = parseMonitor((await this.#probe('mntr')) ?? '');
    const log = await this.#readLog();
    const loadedZxid = parseServerStatus(status).zxid ?? 0n;
    if (loadedZxid < zxid)
      throw unloadableError(`loading stopped at ${formatHex(loadedZxid)} instead of ${formatHex(zxid)}`);
    const hasMismatch = Number(metrics.get('zk_digest_mismatches_count')) > 0;
    if (hasMismatch && hasDisputedDigests)
      observer.warn(
        'The data cannot be checked against the digests in the transaction logs, because they were written by a leader whose data was different',
      );
    const hasWrongDigest = hasMismatch && !hasDisputedDigests;
    return {
      znodes: Number(/^Node count: (\d+)/m.exec(status)?.[1] ?? 0),
      inconsistency: findInconsistency(log, hasWrongDigest),
      hasWrongDigest,
      digest: findLoadedDigest(log) ?? null,
    };
  }

  async remove(): Promise<void> {
    this.#archive.destroy();
    await this.#upload.catch(ignoreError('The upload is no longer needed'));
    await removeTemporaryContainer(this.#engine, this.#id);
  }

  /**
   * Sends a four-letter word. Returns undefined if the server is not serving requests yet, and rejects if it has
   * exited.
   */
  async #probe(word: string): Promise<string | undefined> {
    try {
      const { stdout } = await this.#engine.exec(this.#id, { command: probeCommand(word) });
      const response = stdout.toString();
      return response === '' || /not currently serving/.test(response) ? undefined : response;
    } catch (error) {
      if (!hasReason(error, 'not-running')) throw error;
      const log = await this.#readLog();
      const lastError = log.findLast((line) => /exception|error/i.test(line));
      throw unloadableError(lastError ?? log.at(-1) ?? 'the server exited', error);
    }
  }

  async #readLog(): Promise<string[]> {
    const { lines } = requireAvailable(await new ContainerAccess(this.#engine, this.#id).readLog());
    return lines.map(({ line }) => line);
  }
}

function findInconsistency(log: readonly string[], hasWrongDigest: boolean): string | undefined {
  if (showsMissingTransactions(log)) return 'the last transactions are missing';
  return hasWrongDigest ? 'the digest of the tree does not match the logs' : undefined;
}

export const unloadableError = (reason: string, cause?: unknown): ZkdError =>
  new ZkdError('failure', `The data is not usable, because ZooKeeper cannot load it: ${reason}`, {
    cause,
    ...(/OutOfMemory/.test(reason)
      ? { suggestions: ['Use a larger --heap for the ensemble'], details: { isOutOfMemory: true } }
      : { details: { reason: 'unloadable' } }),
  });

/** Returns whether the temporary server has failed to load the data, for any reason. */
export const isUnloadable = (error: ZkdError): boolean =>
  error.details['isOutOfMemory'] === true || hasReason(error, 'unloadable');

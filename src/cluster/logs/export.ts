/**
 * `logs --export`: writes all diagnostic data of an ensemble to one folder, without secrets. Works even if some or all
 * servers are down: missing data is listed in the export.
 */
import { resolve } from 'node:path';
import { messageOf, ZkdError } from '../../errors.js';
import { ZOO_CFG } from '../member/files.js';
import { CREDENTIAL_FILE } from '../member/secrets.js';
import { parsePrivateFile, privateFilePath } from '../model/private-values.js';
import { readEngineTime, readEngineLines } from './engine-lines.js';
import { ExportFolder } from './export-folder.js';
import { checkMembers } from '../observe/find-member.js';
import { inBatches } from '../../servers/log-streams/index.js';
import { observe, type ObservedEnsemble, type ObservedMember } from '../observe/observe.js';
import { EVENTS_FILE, formatEngineLine } from './read-export.js';
import { settleAll } from '../../runtime/async/settle-all.js';
import { matchValuesAfter, Redactor } from '../../runtime/text/redact.js';
import { readStatus } from '../health/status/status.js';
import { describeUnreachable } from '../observe/reachability.js';
import { PROBE_TIMEOUT_MS } from '../../servers/health/index.js';
import { addressOf, membersOf, ensembleReachability } from '../observe/addresses.js';
import { parseProperties, BASIC_FOUR_LETTER_WORDS } from '../member/zoo-cfg.js';
import { executeChange, type ChangeOptions, type ChangePlan } from '../../runtime/change.js';
import { rollBack } from '../../runtime/rollback.js';
import { compare } from '../../runtime/compare.js';
import type { ActionContext } from '../../action-context.js';
import { describeState, type ContainerSummary } from '../../engine/index.js';
import { listSecrets, redactOutput } from '../../runtime/text/application-secrets.js';

export interface ExportRequest {
  readonly name: string;
  readonly directory: string;
  /** The members to export. An empty list means all members. */
  readonly members: readonly number[];
  /** The containers of services, of which only the logs are exported. */
  readonly services?: readonly ContainerSummary[];
  readonly tail?: number;
  readonly since?: string;
  readonly dryRun?: boolean;
}

export interface ExportContext extends Pick<ActionContext, 'engine' | 'probe' | 'signal'> {
  readonly show?: ChangeOptions['show'];
}

/** A file that is missing from the export, and the reason. */
export interface ExportGap {
  readonly file: string;
  readonly error: string;
}

export interface ExportResult {
  readonly dir: string;
  /** The written files, relative to the folder and sorted. Empty in a dry run. */
  readonly files: readonly string[];
  readonly missing: readonly ExportGap[];
  readonly dryRun: boolean;
}

const BATCH_CHARS = 64 * 1024;
const SUPER_DIGEST = 'DigestAuthenticationProvider.superDigest';
/** Files in which ZooKeeper stores its dynamic configuration. */
const DYNAMIC_CONFIG_FILE = /^\/conf\/zoo\.cfg\.dynamic(?:\.[0-9a-f]+)?$/;

/**
 * Writes the export. Rejects with `not-found` if the ensemble or a member does not exist, with `conflict` if the folder
 * contains other files, and with `failure` if a file cannot be written, for example on a full disk. After a failure or
 * an abort, everything written is removed.
 */
export async function exportEnsemble(request: ExportRequest, context: ExportContext): Promise<ExportResult> {
  await ExportFolder.check(request.directory);
  const observed = await observe(context.engine, request.name, { details: true });
  checkMembers(observed, request.members);
  const dir = resolve(request.directory);
  const isReplaced = await ExportFolder.preview(dir);
  const plan: ChangePlan<ExportResult> = {
    steps: isReplaced ? [`remove the earlier export in ${dir}`] : [],
    preview: () => ({ dir, files: [], missing: [], dryRun: true }),
    apply: () => writeExport(request, observed, context),
  };
  return executeChange(plan, { dryRun: request.dryRun ?? false, yes: false, show: context.show });
}

async function writeExport(
  request: ExportRequest,
  observed: ObservedEnsemble,
  context: ExportContext,
): Promise<ExportResult> {
  const folder = await ExportFolder.create(request.directory);
  try {
    const missing = await new Exporter(folder, observed, request, context).write();
    return { dir: folder.path, files: folder.files, missing, dryRun: false };
  } catch (error) {
    const description = `remove the incomplete export in ${folder.path}`;
    throw await rollBack(error, [{ description, suggestions: [], run: () => folder.discard() }]);
  }
}

/** Finds the settings that zkd 0.11.0 has stored as text in labels and variables. It would hide too much of a log. */
const OLD_SECRET_PATTERNS = [...matchValuesAfter('(?:key|pw)(?:=|":)'), /(?<=(?:key|pw)=)\S+/gi];

class Exporter {
  readonly #folder: ExportFolder;
  readonly #observed: ObservedEnsemble;
  readonly #request: ExportRequest;
  readonly #context: ExportContext;
  readonly #missing: ExportGap[] = [];

  constructor(folder: ExportFolder, observed: ObservedEnsemble, request: ExportRequest, context: ExportContext) {
    this.#folder = folder;
    this.#observed = observed;
    this.#request = request;
    this.#context = context;
  }

  async write(): Promise<readonly ExportGap[]> {
    const { engine, probe, signal } = this.#context;
    const { name, members: requestedIds, services = [] } = this.#request;
    const allIds = new Set([...membersOf(this.#observed).map(({ id }) => id), ...this.#observed.members.keys()]);
    const ids = [...allIds].filter((id) => requestedIds.length === 0 || requestedIds.includes(id));
    const configurations = await Promise.all(ids.map((id) => this.#readConfiguration(id)));
    // Use one redactor for all members, because a secret of one member may appear in the files of another.
    const redactor = new Redactor(configurations.flatMap((files) => findSecrets(files)));
    await settleAll([
      this.#exportJson('engine.json', redactor, async () => ({
        ...(await engine.info()),
        endpoint: engine.endpoint.url,
      })),
      this.#exportJson('status.json', redactor, () => readStatus(engine, name, probe)),
      this.#tryExport(EVENTS_FILE, () => this.#folder.write(EVENTS_FILE, this.#readEvents())),
      ...ids.map((id, index) => this.#exportMember(id, configurations[index], redactor)),
      ...services.map((container) => this.#exportServiceLog(container, redactor)),
    ]);
    signal.throwIfAborted();
    this.#missing.sort((a, b) => compare(a.file, b.file));
    await this.#folder.finish({ cluster: name, exportedAt: new Date().toISOString(), missing: this.#missing });
    return this.#missing;
  }

  async *#readEvents(): AsyncGenerator<string, void, undefined> {
    const { engine, signal } = this.#context;
    const { name, since } = this.#request;
    for await (const line of readEngineLines(engine, name, { since, until: await readEngineTime(engine), signal }))
      yield formatEngineLine(line);
  }

  async #exportMember(id: number, files: ConfigurationFiles | undefined, redactor: Redactor): Promise<void> {
    const member = this.#observed.members.get(id);
    const folder = `member-${id}`;
    if (!member) {
      this.#recordMissing(folder, new Error('its container is gone'));
      return;
    }
    const containerRedactor = redactor.withPatterns(OLD_SECRET_PATTERNS);
    await settleAll([
      this.#exportLog(`${folder}/log.txt`, member.container.id, (line) => redactor.text(line)),
      this.#exportJson(`${folder}/inspect.json`, containerRedactor, async () => member.details ?? member.container),
      ...(files
        ? [this.#exportJson(`${folder}/configuration.json`, redactor, async () => parseConfiguration(files))]
        : []),
      ...BASIC_FOUR_LETTER_WORDS.map((word) => this.#exportResponse(`${folder}/${word}.txt`, member, word, redactor)),
    ]);
  }

  async #readConfiguration(id: number): Promise<ConfigurationFiles | undefined> {
    const member = this.#observed.members.get(id);
    if (!member) return undefined;
    try {
      return await this.#context.engine.readFiles(member.container.id, '/conf');
    } catch (error) {
      this.#recordMissing(`member-${id}/configuration.json`, error);
      return undefined;
    }
  }

  async #exportServiceLog({ id, name }: ContainerSummary, redactor: Redactor): Promise<void> {
    const file = `containers/${name}.txt`;
    await this.#tryExport(file, async () => {
      const container = await this.#context.engine.findContainer(id);
      if (!container) throw new Error('its container is gone');
      const secrets = listSecrets(container);
      await this.#exportLog(file, id, (line) => redactor.text(redactOutput(line, secrets)));
    });
  }

  async #exportLog(file: string, containerId: string, redact: (line: string) => string): Promise<void> {
    const { engine, signal } = this.#context;
    const { tail, since } = this.#request;
    const lines = engine.logs(containerId, {
      signal,
      tail,
      since,
    });
    const pieces = async function* () {
      for await (const batch of inBatches(lines, BATCH_CHARS)) {
        signal.throwIfAborted();
        yield batch.map(({ time, stream, line }) => `${time} ${stream} ${redact(line)}\n`).join('');
      }
    };
    await this.#tryExport(file, () => this.#folder.write(file, pieces()));
  }

  async #exportResponse(
    file: string,
    { id, container }: ObservedMember,
    word: string,
    redactor: Redactor,
  ): Promise<void> {
    const { engine, probe, signal } = this.#context;
    const member = membersOf(this.#observed).find((other) => other.id === id);
    await this.#tryExport(file, async () => {
      if (container.state !== 'running')
        throw new Error(`not queried: its container ${describeState(container.state)}`);
      if (!member) throw new Error('not queried: the ensemble has no such member');
      const address = await addressOf(engine, this.#observed, member);
      if (!address)
        throw new Error(
          describeUnreachable(ensembleReachability(engine, this.#observed)) ?? 'cannot be reached from here',
        );
      const text = await probe(address, word, { timeoutMs: PROBE_TIMEOUT_MS, signal });
      await this.#folder.write(file, redactor.text(text));
    });
  }

  async #exportJson(file: string, redactor: Redactor, read: () => Promise<object>): Promise<void> {
    await this.#tryExport(file, async () => {
      const document = redactor.document(await read());
      await this.#folder.write(file, `${JSON.stringify(document, null, 2)}\n`);
    });
  }

  /** Runs `work` and records data that cannot be read as missing. A write error or an abort ends the export. */
  async #tryExport(file: string, work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      this.#context.signal.throwIfAborted();
      if (error instanceof ZkdError && error.details['dir'] !== undefined) throw error;
      this.#recordMissing(file, error);
    }
  }

  #recordMissing(file: string, error: unknown): void {
    this.#missing.push({ file, error: messageOf(error) });
  }
}

type ConfigurationFiles = ReadonlyMap<string, Buffer>;

/** Returns the super user's credential, its digest, and the secret values of the settings. */
function findSecrets(files: ConfigurationFiles | undefined): string[] {
  const credential = files?.get(CREDENTIAL_FILE)?.toString('utf8');
  const digest = parseProperties(files?.get(ZOO_CFG)?.toString('utf8') ?? '').get(SUPER_DIGEST);
  const privateFiles = [...(files ?? [])].filter(([path]) => path.startsWith(privateFilePath('')));
  const values = privateFiles.map(([, content]) => parsePrivateFile(content.toString('utf8'))?.replace(/^[^=]*=/, ''));
  return [credential, digest, ...values].filter((secret) => secret !== undefined);
}

/** Parses zoo.cfg and the files of the dynamic configuration, by path. The credential file is not included. */
function parseConfiguration(files: ConfigurationFiles): Record<string, Record<string, string>> {
  const selected = [...files]
    .filter(([path]) => path === ZOO_CFG || DYNAMIC_CONFIG_FILE.test(path))
    .sort(([a], [b]) => compare(a, b));
  return Object.fromEntries(
    selected.map(([path, content]) => [path, Object.fromEntries(parseProperties(content.toString('utf8')))]),
  );
}

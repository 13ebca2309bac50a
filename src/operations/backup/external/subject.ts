/** Backs up a ZooKeeper that zkd does not manage. */
import type { ActionContext } from '../../../action-context.js';
import { loadServerInspector, type Connection, type ServerInspector } from '../../../servers/connection/index.js';
import type { Engine } from '../../../engine/index.js';
import { hasCode, hasReason, ZkdError } from '../../../errors.js';
import { withCleanUp, type Defer } from '../../../runtime/async/clean-up.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import type { Bytes } from '../../../runtime/streams/tar.js';
import { cmd } from '../../../runtime/text/suggestion.js';
import type { Address } from '../../../zookeeper/index.js';
import type { BackupSubject, PreparedBackup } from '../backup-subject.js';
import { copyFirstUsable, type BackupSource, type CopyRequest, type SourceFailure } from '../copy-server.js';
import { accessEach, findBestCopy, type BackupManifest } from '../../data/index.js';
import { seriesOf, type ExternalNames } from './names.js';
import { externalSource, unconfirmedSource } from './source.js';
import { sendTestWrite, type TestWrite, type WriteOptions } from './test-write.js';
import { findVerifier, skipLoading } from './verifier.js';

const ALLOW_UNCONFIRMED = 'To save the most complete files anyway, run the same command with --allow-unconfirmed';
const SKIP_LOADING = 'To keep a copy that only zkd has checked, run the same command with --no-verify';

interface ExternalRequest extends Pick<WriteOptions, 'connection' | 'timeoutMs'> {
  readonly names: ExternalNames;
  /** Whether a temporary server loads the data, if this machine can run one. */
  readonly verify: boolean;
  /** The id of the only member that may be copied. */
  readonly member: number | undefined;
  /** Whether to save the best reachable files if no server gets a write committed. */
  readonly allowsUnconfirmed: boolean;
}

interface ExternalContext extends Omit<ActionContext, 'engine'> {
  readonly openEngine: () => Promise<Engine>;
}

export function externalSubject(request: ExternalRequest, context: ExternalContext): BackupSubject {
  return { series: seriesOf(request.names), prepare: () => prepare(request, context) };
}

async function prepare(request: ExternalRequest, context: ExternalContext): Promise<PreparedBackup> {
  const { connection, names, verify, member } = request;
  if (connection.chroot !== undefined)
    context.observer.warn(
      `The chroot ${connection.chroot} does not limit a backup, which has all znodes of the servers`,
    );
  const verifier = verify
    ? findVerifier(context.openEngine, context)
    : Promise.resolve(skipLoading('--no-verify was used'));
  verifier.catch(ignoreError('The error is reported when a server is opened'));
  const options = { ...request, ...context, verifier, inspector: await createInspector(connection, context) };
  const all = await connection.resolveAddresses();
  const isUnconfirmed = request.allowsUnconfirmed && !(await hasQuorum(all, options));
  const addresses = member === undefined || isUnconfirmed ? all : [await findMember(all, member, options)];
  const findSources = async (isPreview: boolean, defer: Defer): Promise<BackupSource[]> => {
    if (!isUnconfirmed) return addresses.map((address) => externalSource(address, { ...options, isPreview }));
    const best = await findBestCopy(await accessEach(addresses, options.inspector), member, { ...context, defer });
    return [unconfirmedSource(best, { ...options, isPreview })];
  };
  const toError = (failures: readonly SourceFailure[]): ZkdError => noSourceError(names, failures);
  const backUp = (copyRequest: CopyRequest, isPreview: boolean): Promise<BackupManifest> =>
    withCleanUp(async (defer) => {
      const sources = await findSources(isPreview, defer);
      return (await copyFirstUsable({ sources, toError }, copyRequest, context)).manifest;
    });
  return {
    isUnconfirmed,
    backUp: (copyRequest) => backUp(copyRequest, false),
    // Only the data shows whether the older backups are expendable, so a preview reads it too.
    async preview() {
      const manifest = await backUp({ createdAt: new Date().toISOString(), write: discard, isRepeatable: true }, true);
      return { backup: { ...manifest, files: [] }, isLoaded: !manifest.external?.skippedCheck };
    },
  };
}

async function discard(bytes: Bytes): Promise<void> {
  for await (const _ of bytes);
}

async function createInspector(connection: Connection, context: ExternalContext): Promise<ServerInspector> {
  const { ServerInspector: Inspector } = await loadServerInspector();
  const ignoreMissingEngine = ignoreError('The error about the files says how to reach them', {
    only: (error) => hasCode(error, 'engine-unavailable'),
  });
  return new Inspector(connection, {
    adminUrls: [],
    warn: (text) => context.observer.warn(text),
    // Behind a tunnel, an address says nothing about the containers of this engine.
    queryEngine: async (query) =>
      connection.isBeyondEngine ? undefined : context.openEngine().then(query).catch(ignoreMissingEngine),
  });
}

/** A broken tunnel says nothing about the servers. */
const isOutage = (error: unknown): boolean =>
  hasCode(error, 'zookeeper-unavailable') && !hasReason(error, 'tunnel-failed');

const tryTestWrite = (address: Address, options: WriteOptions): Promise<TestWrite | undefined> =>
  sendTestWrite(address, options).catch(ignoreError('Another server may be part of a quorum', { only: isOutage }));

async function hasQuorum(addresses: readonly Address[], options: WriteOptions): Promise<boolean> {
  for (const address of addresses) if (await tryTestWrite(address, options)) return true;
  return false;
}

async function findMember(addresses: readonly Address[], id: number, options: WriteOptions): Promise<Address> {
  let hasUnknownIds = false;
  for (const address of addresses) {
    const write = await tryTestWrite(address, options);
    if (write?.memberId === id) return address;
    hasUnknownIds ||= !write;
  }
  if (!hasUnknownIds) throw new ZkdError('not-found', `None of the servers is member ${id}`);
  throw new ZkdError('zookeeper-unavailable', `None of the servers that are part of a quorum is member ${id}`, {
    suggestions: ['Run the same command without --member', cmd`zkd cluster status`],
  });
}

function noSourceError({ description }: ExternalNames, failures: readonly SourceFailure[]): ZkdError {
  const lines = failures.map(({ source, error }) => `  ${source.name}: ${error.message}`);
  const cause = failures.findLast(({ error }) => error.code !== 'zookeeper-unavailable')?.error;
  const fixes = failures.flatMap(({ error }) => (hasReason(error, 'unloadable') ? [] : error.suggestions));
  if (failures.some(({ error }) => hasReason(error, 'unloadable'))) fixes.push(SKIP_LOADING);
  const suggestions = [...new Map(fixes.map((fix) => [String(fix), fix])).values()];
  if (cause)
    return new ZkdError(cause.code, [`The backup of ${description} has failed`, ...lines].join('\n'), {
      cause,
      suggestions,
    });
  const summary = `No server of ${description} got a write committed, so zkd cannot know which one has all acknowledged writes`;
  return new ZkdError('zookeeper-unavailable', [summary, ...lines].join('\n'), {
    suggestions: [...suggestions, ALLOW_UNCONFIRMED, cmd`zkd doctor`],
  });
}

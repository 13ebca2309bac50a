/** Backs up a ZooKeeper that zkd does not manage. */
import type { ActionContext } from '../../../action-context.js';
import { loadServerInspector, type Connection, type ServerInspector } from '../../../servers/connection/index.js';
import type { Engine } from '../../../engine/index.js';
import { hasCode, ZkdError } from '../../../errors.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import type { Bytes } from '../../../runtime/streams/tar.js';
import { cmd } from '../../../runtime/text/suggestion.js';
import type { Address } from '../../../zookeeper/index.js';
import type { BackupSubject, PreparedBackup } from '../backup-subject.js';
import { copyFirstUsable, type CopyRequest, type SourceFailure } from '../copy-server.js';
import type { BackupManifest } from '../formats/manifest.js';
import { isUnloadable } from '../verification-server.js';
import { seriesOf, type ExternalNames } from './names.js';
import { externalSource } from './source.js';
import { sendTestWrite, type WriteOptions } from './test-write.js';
import { findVerifier, skipLoading } from './verifier.js';

const SKIP_LOADING = 'To keep a copy that only zkd has checked, run the same command with --no-verify';

interface ExternalRequest extends Pick<WriteOptions, 'connection' | 'timeoutMs'> {
  readonly names: ExternalNames;
  /** Whether a temporary server loads the data, if this machine can run one. */
  readonly verify: boolean;
  /** The id of the only member that may be copied. */
  readonly member: number | undefined;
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
  const addresses = member === undefined ? all : [await findMember(all, member, options)];
  const backUp = async (copyRequest: CopyRequest, isPreview: boolean): Promise<BackupManifest> => {
    const sources = addresses.map((address) => externalSource(address, { ...options, isPreview }));
    const toError = (failures: readonly SourceFailure[]): ZkdError => noSourceError(names, failures);
    return (await copyFirstUsable({ sources, toError }, copyRequest, context)).manifest;
  };
  return {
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
      connection.tunnel ? undefined : context.openEngine().then(query).catch(ignoreMissingEngine),
  });
}

async function findMember(addresses: readonly Address[], id: number, options: WriteOptions): Promise<Address> {
  let hasUnknownIds = false;
  for (const address of addresses) {
    const write = await sendTestWrite(address, options).catch(
      ignoreError('Another server may be the member', { only: (error) => hasCode(error, 'zookeeper-unavailable') }),
    );
    if (write?.memberId === id) return address;
    hasUnknownIds ||= !write;
  }
  if (!hasUnknownIds) throw new ZkdError('not-found', `None of the servers is member ${id}`);
  throw new ZkdError('zookeeper-unavailable', `None of the servers that are part of a quorum is member ${id}`, {
    suggestions: ['Run the same command without --member', cmd`zkd cluster status`],
  });
}

const COPY_FOLDERS = 'To save the files anyway, copy the data folder of each server with kubectl cp, docker cp or scp';

function noSourceError({ description }: ExternalNames, failures: readonly SourceFailure[]): ZkdError {
  const lines = failures.map(({ source, error }) => `  ${source.name}: ${error.message}`);
  const cause = failures.findLast(({ error }) => error.code !== 'zookeeper-unavailable')?.error;
  const fixes = failures.flatMap(({ error }) => (isUnloadable(error) ? [] : error.suggestions));
  if (failures.some(({ error }) => isUnloadable(error))) fixes.push(SKIP_LOADING);
  const suggestions = [...new Map(fixes.map((fix) => [String(fix), fix])).values()];
  if (cause)
    return new ZkdError(cause.code, [`The backup of ${description} has failed`, ...lines].join('\n'), {
      cause,
      suggestions,
    });
  const summary = `No server of ${description} got a write committed, so zkd cannot know which one has all acknowledged writes`;
  return new ZkdError('zookeeper-unavailable', [summary, ...lines].join('\n'), {
    suggestions: [...suggestions, cmd`zkd doctor`, COPY_FOLDERS],
  });
}

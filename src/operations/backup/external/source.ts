/** Makes one external server a source of a backup. */
import type { AccessRequirement, Settings } from '../../../cluster/index.js';
import type { ServerInspector } from '../../../servers/connection/index.js';
import { hasCode, ZkdError } from '../../../errors.js';
import { Unavailable, type Scope } from '../../../servers/access/index.js';
import { findServerFolders } from '../../../servers/copies/index.js';
import { formatServer, type Address, type ServerStatus } from '../../../zookeeper/index.js';
import type { DataCopy } from '../archive.js';
import type { BackupSource, LoadResult, OpenedSource, SourceFacts } from '../copy-server.js';
import {
  listServedFiles,
  withOmittedSnapshot,
  type BestCopy,
  type SkippedCheck,
  type Unconfirmed,
} from '../../data/index.js';
import { findMissingSettings } from '../required-settings.js';
import { estimateHeapOfCopy } from '../required-heap.js';
import { unloadableError, VerificationServer } from '../verification-server.js';
import { FileCheck } from './file-check.js';
import { copyNameOf, type ExternalNames } from './names.js';
import { toEnsembleSettings, toRequirements } from './server-settings.js';
import { sendTestWrite, type WriteOptions } from './test-write.js';
import { selectLoadableFiles } from './unconfirmed-files.js';
import { verifierFor, type Verifier } from './verifier.js';
import { removeAbandonedContainers } from '../../../cluster/index.js';

/** What an empty server counts: the root twice, and /zookeeper with its two children. */
const BUILT_IN_ZNODES = 5;

const UNKNOWN_CHARSET: SkippedCheck = {
  check: 'digest',
  reason: "they do not match, but names that are not ASCII make them depend on the charset of the server's Java",
};

export interface SourceOptions extends WriteOptions {
  readonly names: ExternalNames;
  readonly inspector: ServerInspector;
  readonly verifier: Promise<Verifier | SkippedCheck>;
  /** Whether to do without the temporary server, and describe the backup as if there were one. */
  readonly isPreview: boolean;
}

interface CopiedServer {
  readonly name: string;
  readonly names: ExternalNames;
  readonly status: Pick<ServerStatus, 'version' | 'nodeCount'>;
  readonly unconfirmed?: Unconfirmed;
  readonly settings: Settings;
  readonly requirements: readonly AccessRequirement[];
  readonly check: FileCheck;
  readonly verifier: Verifier | SkippedCheck;
}

export function externalSource(address: Address, options: SourceOptions): BackupSource {
  return { name: `server ${formatServer(address)}`, open: (scope) => openSource(address, options, scope) };
}

async function openSource(address: Address, options: SourceOptions, scope: Scope): Promise<OpenedSource> {
  const { names, inspector } = options;
  const opening = inspector.accessTo(address).then((access) => findServerFolders(access, scope));
  const writing = sendTestWrite(address, options);
  // Even if the write fails, the shell must not open after the end of its scope.
  await Promise.allSettled([writing, opening]);
  const { status, session } = await writing;
  const server = requireFiles(await opening);
  const verifier = verifierFor(status.version, await options.verifier);
  const settings = toEnsembleSettings(server.settings, status.mode === 'standalone');
  const requirements = toRequirements(server.settings);
  // The names matter only if a temporary server finds a wrong digest.
  const check = new FileCheck(session, { readsAllChanges: !('check' in verifier) });
  return {
    files: await withOmittedSnapshot(requireFiles(await listServedFiles(server)), status.version),
    // If the server has started a snapshot since the test write, only an older log has that write.
    since: status.zxid ?? undefined,
    checkCopy: (copy) => check.finish(copy),
    ...verifyAndDescribe(
      { name: formatServer(address), names, status, settings, requirements, check, verifier },
      options,
    ),
  };
}

/** Makes files that no quorum has confirmed the source of a backup. A server without a quorum reports no version. */
export function unconfirmedSource({ copy, unconfirmed }: BestCopy, options: SourceOptions): BackupSource {
  const { name, state } = copy;
  const open = async (): Promise<OpenedSource> => {
    const verifier = await options.verifier;
    const isStandalone = copy.members.size === 0 && !copy.settings.has('dynamicConfigFile');
    const settings = toEnsembleSettings(copy.settings, isStandalone);
    const requirements = toRequirements(copy.settings);
    const check = new FileCheck(undefined, { readsAllChanges: true });
    const status = { version: null, nodeCount: null };
    return {
      files: selectLoadableFiles(copy),
      checkCopy({ zxid }) {
        if (zxid < state.zxid) throw new ZkdError('failure', 'Its files have changed since zkd compared them');
      },
      ...verifyAndDescribe(
        { name, names: options.names, status, settings, requirements, check, verifier, unconfirmed },
        options,
      ),
    };
  };
  return { name: `server ${name}`, open };
}

function verifyAndDescribe(
  server: CopiedServer,
  { isPreview, signal }: SourceOptions,
): Pick<OpenedSource, 'inspector' | 'createVerifier' | 'chooseHeap' | 'describe'> {
  const { names, settings, check, verifier } = server;
  return {
    inspector: check,
    async createVerifier() {
      if ('check' in verifier || isPreview) return undefined;
      const { engine, image } = verifier;
      await removeAbandonedContainers(engine);
      return VerificationServer.create(engine, { cluster: copyNameOf(names.label), image, settings, signal });
    },
    chooseHeap: (copy) => chooseHeap(server, copy),
    describe: (copy, loaded) => describeBackup(server, copy, loaded),
  };
}

function requireFiles<T>(part: T | Unavailable): T {
  if (!(part instanceof Unavailable)) return part;
  const { reason, fix, cause } = part;
  const code = hasCode(cause, 'denied') ? 'denied' : 'failure';
  const suggestions = fix === undefined ? [] : [fix];
  throw new ZkdError(code, `zkd cannot read its files: ${reason}`, { cause, suggestions });
}

function describeBackup(server: CopiedServer, copy: DataCopy, loaded: LoadResult | undefined): SourceFacts {
  const { name, names, status, requirements, check, unconfirmed } = server;
  const skippedCheck = findSkippedCheck(server, loaded);
  const verified = !skippedCheck && loaded && 'znodes' in loaded ? loaded : undefined;
  if (verified?.inconsistency) throw unloadableError(verified.inconsistency);
  return {
    cluster: copyNameOf(names.label),
    external: {
      name: names.description,
      server: name,
      userZnodes: status.nodeCount === null ? null : Math.max(status.nodeCount - BUILT_IN_ZNODES, 0),
      oldestCreations: check.oldestCreations,
      skippedCheck,
      ...(requirements.length > 0 && { requirements }),
    },
    unconfirmed,
    zookeeper: status.version,
    settings: withRequiredSettings(server, copy),
    znodes: verified?.znodes ?? null,
    digest: verified?.digest ?? null,
  };
}

function findSkippedCheck({ verifier, check }: CopiedServer, loaded: LoadResult | undefined): SkippedCheck | null {
  if ('check' in verifier) return verifier;
  if (loaded && 'check' in loaded) return loaded;
  return loaded?.hasWrongDigest && check.requirements.hasNonAsciiNames ? UNKNOWN_CHARSET : null;
}

const chooseHeap = ({ settings, check }: CopiedServer, copy: DataCopy): number =>
  Math.max(settings.heapBytes, estimateHeapOfCopy(copy, check.requirements));

/** Adds the settings that the data shows to be necessary. The server may get them in ways that zkd does not see. */
function withRequiredSettings(server: CopiedServer, copy: DataCopy): Settings {
  const { settings, check, status } = server;
  const { hasTtl, largestZnodeBytes } = check.requirements;
  const facts = { hasTtl, largestZnodeBytes, largestBytes: copy.largestBytes, hasLegacyTtl: check.hasLegacyTtl };
  const missing = findMissingSettings(facts, settings, status.version).map(({ key, value }) => [key, value] as const);
  return { ...settings, heapBytes: chooseHeap(server, copy), set: { ...settings.set, ...Object.fromEntries(missing) } };
}

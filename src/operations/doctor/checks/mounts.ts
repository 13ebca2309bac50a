/** Finds data folders that are the same folder on the engine. Advice that changes files would be wrong there. Pure. */
import { formatList, pluralize } from '../../../runtime/text/plural.js';
import { advice, cmd, type Suggestion } from '../../../runtime/text/suggestion.js';
import { formatVolume } from '../causes/storage.js';
import {
  checkEachServer,
  fail,
  OUTAGE_SYMPTOMS,
  pass,
  ranked,
  warn,
  type Finding,
  type OptionalCheck,
} from '../finding.js';
import type { FindingName } from '../ids.js';
import { findActualId, findExpectedId, isAvailable, labelOf, setupOf } from '../members.js';
import type { ServerFacts, Sharer } from '../server-facts.js';
import { findStorage, type FolderStorage } from '../storage.js';
import { appliesVariables } from '../suggest-change.js';
import { suggestFolders } from './missing-data.js';

const explains: readonly FindingName[] = [...OUTAGE_SYMPTOMS, 'copies', 'one-ensemble', 'same-data', 'persistence'];

export const checkMounts: OptionalCheck = (facts) => {
  const shared =
    reportSharedFolders(facts.servers) ?? reportOutsiders(facts.servers) ?? reportSuccessors(facts.servers);
  if (shared) return shared;
  const finding = checkEachServer(checkOwnFolders)(facts);
  return finding.status === 'pass' || facts.servers.length === 0 ? undefined : finding;
};

/** Returns the dataDir and the dataLogDir. The files of a container that keeps crashing may not have been read. */
function listFolders(server: ServerFacts): FolderStorage[] {
  const { ZOO_DATA_DIR: data, ZOO_DATA_LOG_DIR: logs } = appliesVariables(server) ? (server.runtime?.env ?? {}) : {};
  const folders = setupOf(server)?.dataFolders ?? [data, logs].filter((folder) => folder !== undefined);
  return folders.map((folder) => findStorage(server, folder)).filter(({ source }) => source !== undefined);
}

const describeSource = ({ volume, source }: FolderStorage): string =>
  volume === undefined ? `the folder ${source} of the host` : `the volume ${formatVolume(volume)}`;

function reportSharedFolders(servers: readonly ServerFacts[]): Finding | undefined {
  // Two addresses may lead to the same container.
  const containers = [...new Map(servers.map((server) => [labelOf(server), server])).values()];
  const uses = containers.flatMap((server) => listFolders(server).map((folder) => ({ server, ...folder })));
  const isShared = (use: (typeof uses)[number]): boolean =>
    uses.some(({ server, source }) => server !== use.server && source === use.source);
  const shared = uses.filter(isShared);
  if (shared.length === 0) return undefined;
  const sharers = [...new Set(shared.map(({ server }) => server))];
  const sources = formatList(new Set(shared.map(describeSource)));
  const cause = `${formatList(sharers.map(labelOf))} share ${sources}, so they write to the same files`;
  const owners = sharers.filter((server) => findActualId(server) === (findExpectedId(server) ?? NaN));
  const owner = owners.length === 1 && owners[0] ? labelOf(owners[0]) : 'one of them';
  const separation = { names: sharers.map(labelOf), owner, folders: shared };
  return ranked(fail(cause, ...suggestSeparating(sharers, separation)), { rank: 'data', explains });
}

const listKnownSharers = ({ sharers = [] }: ServerFacts): Sharer[] => sharers.filter(({ isAssumed }) => !isAssumed);

const isSuccessor = ({ isRunning, isOtherMember }: Sharer, { runtime }: ServerFacts): boolean =>
  isRunning && !isOtherMember && runtime?.state === 'stopped';

/** Reports a server outside the target that runs on the same files. A stopped one may be a leftover. */
function reportOutsiders(servers: readonly ServerFacts[]): Finding | undefined {
  const server = servers.find((each) =>
    listKnownSharers(each).some((other) => other.isRunning && !isSuccessor(other, each)),
  );
  if (!server) return undefined;
  const others = listKnownSharers(server)
    .map(({ name }) => name)
    .sort();
  const cause = `${labelOf(server)} shares a data folder with ${formatList(others)}, so they write to the same files`;
  const id = setupOf(server)?.myId;
  const owner = id === undefined ? 'one of them' : `the member with the id ${id}`;
  const separation = { names: [labelOf(server), ...others], owner, folders: listFolders(server) };
  return ranked(fail(cause, ...suggestSeparating([server], separation)), { rank: 'data', explains });
}

/** Reports the stopped servers whose data a running container now has. A start would put two servers on those files. */
function reportSuccessors(servers: readonly ServerFacts[]): Finding | undefined {
  const takeovers = servers.flatMap((server) =>
    listKnownSharers(server)
      .filter((other) => isSuccessor(other, server))
      .map(({ name }) => ({ successor: name, stopped: labelOf(server) })),
  );
  if (takeovers.length === 0) return undefined;
  const causes = takeovers.map(({ successor, stopped }) => `${successor} has taken over the data of ${stopped}`);
  const steps = takeovers.map(
    ({ successor, stopped }) =>
      advice`Leave ${stopped} stopped, and run the doctor on ${successor}: ${cmd`zkd doctor --docker ${successor}`}`,
  );
  return ranked(fail(formatList(causes), ...steps), { rank: 'data', explains });
}

interface Separation {
  /** The containers that share the folders, and a description of the one that keeps them. */
  readonly names: readonly string[];
  readonly owner: string;
  readonly folders: readonly FolderStorage[];
}

function suggestSeparating(servers: readonly ServerFacts[], { names, owner, folders }: Separation): Suggestion[] {
  const mountPoints = formatList(new Set(folders.flatMap(({ mountPoint }) => mountPoint ?? [])));
  const save = advice`Save the znodes, because the files may be damaged: ${cmd`zkd znode export / znodes.jsonl`}`;
  return [
    ...(servers.some(isAvailable) ? [save] : []),
    cmd`docker stop ${names}`,
    `Change no file there, and leave the present mounts to ${owner}. Give ${pluralize(names.length - 1, 'the other', 'each of the others')} new, empty volumes of its own at ${mountPoints}`,
    'Start the server that has kept the files first. Then recreate the others one at a time, because empty servers can elect each other',
  ];
}

/** ZooKeeper accepts one folder for both kinds of files, but only under one path. */
function checkOwnFolders(server: ServerFacts): Finding {
  const [data, logs] = listFolders(server);
  if (!data || !logs || data.source !== logs.source || data.folder === logs.folder)
    return pass('its folders are separate');
  const cause = `${data.folder} and ${logs.folder} are both ${describeSource(data)}, so ZooKeeper refuses to start on the files that it has written there`;
  const report = isAvailable(server) ? warn : fail;
  const fixes = suggestFolders(server, data.folder, data.folder);
  return ranked(report(cause, ...fixes), { rank: isAvailable(server) ? 'fact' : 'data', explains });
}

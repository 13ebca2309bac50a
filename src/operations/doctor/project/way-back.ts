/** Suggests how all servers start on copies of earlier data. No step changes or deletes an existing volume. Pure. */
import { posix } from 'node:path';
import { applicationsNamed } from '../../../applications/index.js';
import { manualPage } from '../../../runtime/manual.js';
import { asShellWord } from '../../../runtime/text/encode-text.js';
import { advice, cmd, joinSuggestions, type Suggestion } from '../../../runtime/text/suggestion.js';
import { formatList } from '../../../runtime/text/plural.js';
import { composeCommand, type ComposeService } from '../../../servers/access/index.js';
import { VERSION_FOLDER } from '../../../zookeeper/files/index.js';
import { hasSnapshots, type UnusedFolder } from '../../data/index.js';
import { formatVolume } from '../causes/storage.js';
import type { Facts } from '../facts.js';
import { labelOf, setupOf } from '../members.js';
import type { ServerFacts } from '../server-facts.js';
import { findStorage, requireNoFiles } from '../storage.js';
import { quoteForCompose } from '../suggest-change.js';
import type { Candidate } from './tree-outline.js';
import { describeFiles, serviceNameOf } from './wrong-address.js';

interface Mount {
  readonly volume: string;
  readonly mountPoint: string;
  /** The path of the server's folder in that volume, or an empty string. */
  readonly subfolder: string;
  /** The volume whose other files are copied too. It is set if there is a subfolder. */
  readonly base?: string;
}

/** The new volumes of a server. `data` and `logs` may be on the same one. */
interface Member {
  readonly server: ServerFacts;
  readonly id: number;
  readonly data: Mount;
  readonly logs: Mount;
}

const KINDS = ['data', 'logs'] as const;

/** Returns no step unless the folders of all members are known, because one with the current data could be elected. */
export function suggestWayBack(earlier: Candidate, { servers, voters }: Facts): Suggestion[] {
  const members = servers.flatMap((server) => planMember(server, earlier, servers.length === 1) ?? []);
  const container = servers[0]?.runtime?.container;
  const ids = new Set(members.map(({ id }) => id));
  const layouts = new Set(members.map(({ data, logs }) => `${data.subfolder}:${logs.subfolder}`));
  if (!container || layouts.size > 1) return [];
  if (ids.size < servers.length || servers.filter(({ isVoter }) => isVoter).length < voters) return [];
  const compose = findCommonProject(servers);
  const stop = compose ? composeCommand(compose, 'stop') : cmd`docker stop ${servers.map(labelOf)}`;
  const { applications } = earlier.visitor;
  const save = applications.has('Solr') ? 'If Solr has deleted a core, save the documents that it still returns. ' : '';
  return [
    advice`${save}Keep all volumes and the applications' files. Stop all clients and the servers: ${stop}`,
    advice`Copy that data to new volumes, which will not have the znodes written since: ${suggestCopy(earlier, members, container.image)}`,
    compose ? suggestComposeChange(compose, members) : suggestNewContainers(members),
    suggestStartingApplications(earlier, compose),
  ];
}

/** Returns the last step, which follows when the servers have the earlier data again. */
export function suggestStartingApplications({ visitor }: Candidate, compose: ComposeService | undefined): Suggestion {
  const pages = applicationsNamed(visitor.applications).map(({ page }) => manualPage(page));
  const finish = `Before you start the applications, follow "Restore ZooKeeper" in ${formatList(pages)}, but do not restore the data again`;
  return compose ? advice`${finish}. Where it starts them, run: ${composeCommand(compose, 'start')}` : finish;
}

/** Returns the compose service of the first server, if all servers belong to its project. */
export function findCommonProject(servers: readonly ServerFacts[]): ComposeService | undefined {
  const [first, ...others] = servers.map(({ runtime }) => runtime?.container?.compose);
  return others.every((other) => other?.project === first?.project) ? first : undefined;
}

function planMember(server: ServerFacts, earlier: Candidate, isAlone: boolean): Member | undefined {
  const { dataFolders = [], myId = 1 } = setupOf(server) ?? {};
  const [dataFolder, logFolder = dataFolder] = dataFolders;
  if (dataFolder === undefined || logFolder === undefined) return undefined;
  const plan = (kind: string, folder: string, old: UnusedFolder): Mount => {
    const volume = `${labelOf(server)}-${kind}-${formatVolume(earlier.logs.volume)}`;
    const { mountPoint = folder, isAnonymous, volume: current } = findStorage(server, folder);
    const subfolder = posix.relative(mountPoint, folder);
    if (!isAnonymous || subfolder === '') return { volume, mountPoint: folder, subfolder: '' };
    // The other files of the earlier volume, such as Solr's cores, are those of only one member.
    return { volume, mountPoint, subfolder, base: isAlone && old.subfolder === `/${subfolder}` ? old.volume : current };
  };
  const data = plan('data', dataFolder, earlier.snapshots);
  const logs = plan('datalog', logFolder, earlier.logs);
  return {
    server,
    id: myId,
    data,
    logs: logs.mountPoint === data.mountPoint ? { ...data, subfolder: logs.subfolder } : logs,
  };
}

const listMounts = ({ data, logs }: Member): Mount[] => (data.volume === logs.volume ? [data] : [data, logs]);
const formatMount = ({ volume, mountPoint }: Mount): string => `${volume}:${mountPoint}`;

/** All members get the same files, so any of them may win the election. They derive their epoch from those files. */
function suggestCopy({ snapshots, logs }: Candidate, members: readonly Member[], image: string): Suggestion {
  const mounts = members.flatMap((member) =>
    KINDS.flatMap((kind) => {
      const { volume, base } = member[kind];
      return [`${volume}:/new/${member.id}/${kind}`, ...(base ? [`${base}:/base/${member.id}/${kind}:ro`] : [])];
    }),
  );
  const [data, newLogs] = KINDS.map((kind) => asShellWord(posix.join(kind, members[0]?.[kind].subfolder ?? '')));
  const oldData = asShellWord(posix.join('/old/data', snapshots.subfolder, VERSION_FOLDER));
  const oldLogs = asShellWord(posix.join('/old/logs', logs.subfolder, VERSION_FOLDER));
  const hasBase = members.some((member) => member.data.base ?? member.logs.base);
  const steps = [
    ...(hasBase ? ['cp -a "/base/${PWD##*/}/." .', `rm -f ${data}/version-2/* ${newLogs}/version-2/*`] : []),
    `mkdir -p ${data}/version-2 ${newLogs}/version-2`,
    ...(hasSnapshots(snapshots) ? [`cp -p ${oldData}/snapshot.* ${data}/version-2`] : []),
    `cp -p ${oldLogs}/log.* ${newLogs}/version-2`,
    `basename "$member" >${data}/myid`,
    `chown -R "$(stat -c %u:%g ${oldData})" ${data} ${newLogs}`,
  ];
  const script = `${requireNoFiles('/new/*/*/*')}; for member in /new/*; do cd "$member" || exit; ${steps.join('; ')}; done`;
  const sources = [`${snapshots.volume}:/old/data:ro`, `${logs.volume}:/old/logs:ro`];
  const flags = [...sources, ...mounts].flatMap((mount) => ['-v', mount]);
  return cmd`docker run --rm --user 0 ${flags} --entrypoint sh ${image} -ec ${script}`;
}

/** Compose adds no prefix to the name of an external volume, and never removes it. */
function suggestComposeChange(compose: ComposeService, members: readonly Member[]): Suggestion {
  const services = members.map((member) => {
    const mounts = listMounts(member).map(formatMount).map(quoteForCompose);
    return `${quoteForCompose(serviceNameOf(member.server))}: {volumes: [${mounts.join(', ')}]}`;
  });
  const volumes = members.flatMap(listMounts).map(({ volume }) => `${volume}: {external: true}`);
  const lines = `{services: {${services.join(', ')}}, volumes: {${volumes.join(', ')}}}`;
  const up = composeCommand(compose, 'up', '-d', '--no-deps', ...members.map(({ server }) => serviceNameOf(server)));
  return advice`Add these volumes to ${describeFiles(compose)}, in place of any at the same paths: ${lines}. Then recreate only ZooKeeper: ${up}`;
}

function suggestNewContainers(members: readonly Member[]): Suggestion {
  const changes = members.map((member) => {
    const flags = listMounts(member).flatMap((mount) => ['--volume', formatMount(mount)]);
    return advice`${labelOf(member.server)} with ${cmd`${flags}`}`;
  });
  return advice`Recreate ${joinSuggestions(changes, ', and ')}`;
}

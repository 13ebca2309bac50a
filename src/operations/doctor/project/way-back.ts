/** Suggests how all servers start on copies of earlier data. No step changes or deletes an existing volume. Pure. */
import { posix } from 'node:path';
import { applicationsNamed } from '../../../applications/index.js';
import { manualPage } from '../../../runtime/manual.js';
import { asShellWord } from '../../../runtime/text/encode-text.js';
import { advice, cmd, joinSuggestions, type Suggestion } from '../../../runtime/text/suggestion.js';
import { composeCommand, type ComposeService } from '../../../servers/access/index.js';
import { VERSION_FOLDER } from '../../../zookeeper/files/index.js';
import { formatVolume } from '../causes/storage.js';
import type { Facts } from '../facts.js';
import { labelOf, setupOf } from '../members.js';
import type { ServerFacts } from '../server-facts.js';
import { quoteForCompose } from '../suggest-change.js';
import type { Candidate } from './tree-outline.js';
import { describeFiles, serviceNameOf } from './wrong-address.js';

interface Mount {
  readonly volume: string;
  readonly folder: string;
}

/** The new volumes of a server. `data` and `logs` are the same if it has only one folder. */
interface Member {
  readonly server: ServerFacts;
  readonly id: number;
  readonly data: Mount;
  readonly logs: Mount;
}

/** Returns no step unless the folders of all members are known, because one with the current data could be elected. */
export function suggestWayBack(earlier: Candidate, { servers, voters }: Facts): Suggestion[] {
  const members = servers.flatMap((server) => planMember(server, earlier) ?? []);
  const container = servers[0]?.runtime?.container;
  const ids = new Set(members.map(({ id }) => id));
  if (!container || ids.size < servers.length || servers.filter(({ isVoter }) => isVoter).length < voters) return [];
  const isOneProject = servers.every(
    ({ runtime }) => runtime?.container?.compose?.project === container.compose?.project,
  );
  const compose = isOneProject ? container.compose : undefined;
  const stop = compose ? composeCommand(compose, 'stop') : cmd`docker stop ${servers.map(labelOf)}`;
  const { applications } = earlier.visitor;
  const save = applications.has('Solr') ? 'If Solr has deleted a core, save the documents that it still returns. ' : '';
  const pages = applicationsNamed(applications).map(({ page }) => manualPage(page));
  const finish = `Before you start the applications, follow "Restore ZooKeeper" in ${pages.join(' and ')}, without its step 2`;
  return [
    advice`${save}Keep all volumes and the applications' files. Stop all clients and the servers: ${stop}`,
    advice`Copy that data to new volumes, which will not have the znodes written since: ${suggestCopy(earlier, members, container.image)}`,
    compose ? suggestComposeChange(compose, members) : suggestNewContainers(members),
    compose ? advice`${finish}. Where it starts them, run: ${composeCommand(compose, 'start')}` : finish,
  ];
}

function planMember(server: ServerFacts, earlier: Candidate): Member | undefined {
  const { dataFolders = [], myId = 1 } = setupOf(server) ?? {};
  const [dataFolder, logFolder = dataFolder] = dataFolders;
  if (dataFolder === undefined || logFolder === undefined) return undefined;
  const nameVolume = (kind: string): string => `${labelOf(server)}-${kind}-${formatVolume(earlier.logs.volume)}`;
  const data = { volume: nameVolume('data'), folder: dataFolder };
  const logs = logFolder === dataFolder ? data : { volume: nameVolume('datalog'), folder: logFolder };
  return { server, id: myId, data, logs };
}

const listMounts = ({ data, logs }: Member): Mount[] => [...new Set([data, logs])];
const formatMount = ({ volume, folder }: Mount): string => `${volume}:${folder}`;

/**
 * All members get the same files, so any of them may win the election. They derive their epoch from those files.
 * The first mkdir fails on a volume that has data, so a second run overwrites nothing.
 */
function suggestCopy({ snapshots, logs }: Candidate, members: readonly Member[], image: string): Suggestion {
  const mounts = [
    `${snapshots.volume}:/old/data:ro`,
    `${logs.volume}:/old/logs:ro`,
    ...members.flatMap((member) => [
      `${member.data.volume}:/new/${member.id}/data`,
      `${member.logs.volume}:/new/${member.id}/logs`,
    ]),
  ];
  const oldData = asShellWord(posix.join('/old/data', snapshots.subfolder, VERSION_FOLDER));
  const oldLogs = asShellWord(posix.join('/old/logs', logs.subfolder, VERSION_FOLDER));
  const steps = [
    'mkdir data/version-2',
    'mkdir -p logs/version-2',
    `cp -p ${oldData}/snapshot.* data/version-2`,
    `cp -p ${oldLogs}/log.* logs/version-2`,
    'basename "$member" >data/myid',
  ];
  const script = `for member in /new/*; do cd "$member" || exit; ${steps.join('; ')}; done; chown -R "$(stat -c %u:%g ${oldData})" /new`;
  const flags = mounts.flatMap((mount) => ['-v', mount]);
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

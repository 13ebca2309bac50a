/** Suggests how to change and recreate the services of docker compose, and how to keep their data. Pure. */
import { advice, cmd, joinSuggestions, type Suggestion } from '../../../runtime/text/suggestion.js';
import { composeCommand, type ComposeService } from '../../../servers/access/index.js';
import { describeServices } from '../../../servers/images/index.js';
import { isAvailable, labelOf } from '../members.js';
import type { ServerFacts } from '../server-facts.js';
import { quoteForCompose } from '../suggest-change.js';
import { serviceOf } from './config-source.js';
import {
  findFreeSuffix,
  listFoldersToMove,
  losesDataWithContainer,
  requireNoFiles,
  type VolatileFolder,
} from '../storage.js';
import { formatList } from '../../../runtime/text/plural.js';

const SAVE_APPLICATION_FILES =
  '. If the container also runs an application, such as Kafka, first save its files with "docker cp", because the new container will not have them';

/** Without the flag, compose would overlook a changed mounted file. */
const recreate = (first: ComposeService, all: readonly ComposeService[] = [first]): Suggestion =>
  composeCommand(first, 'up', '-d', '--no-deps', '--force-recreate', ...new Set(all.map(({ service }) => service)));

/** Adds the file, the services and the command to a fix. Returns undefined unless one project has all these servers. */
export function applyWithCompose(fix: Suggestion, servers: readonly ServerFacts[]): Suggestion | undefined {
  const services = servers.flatMap((server) => serviceOf(server) ?? []);
  const [first] = services;
  if (!first || servers.some((server) => serviceOf(server)?.project !== first.project)) return undefined;
  const unsaved = formatList(servers.filter(losesDataWithContainer).map(labelOf));
  const precaution =
    unsaved &&
    ` The data of ${unsaved} must be on named volumes first, or it will be lost: see the check "persistence".`;
  const change = advice`${fix}. Make the change for ${describeServices(services)}.${precaution}`;
  if (servers.length === 1 || !servers.some(isAvailable))
    return advice`${change} Then run: ${recreate(first, services)}`;
  return advice`${change} Then recreate them in this order, and wait until each serves again. For the first: ${recreate(first)}`;
}

/**
 * Suggests moving a service's data to named volumes. They are external, so that compose refuses to start the service
 * before they exist, instead of starting it without data.
 */
export function suggestNamedVolumes(server: ServerFacts): Suggestion | undefined {
  const service = serviceOf(server);
  const moves = listFoldersToMove(server).map((source) => {
    const usualName = `${service?.project}-${service?.service}${source.target.replaceAll(/\W+/g, '-')}`;
    return { source, volume: usualName + findFreeSuffix(server, [usualName]) };
  });
  if (!service || moves.length === 0) return undefined;
  const mounts = formatList(moves.map(({ source, volume }) => quoteForCompose(`${volume}:${source.target}`)));
  const declarations = formatList(moves.map(({ volume }) => `"${volume}: {external: true}"`));
  const edit = `Add ${mounts} to the "volumes" of ${describeServices([service])}, and ${declarations} to the top-level "volumes"`;
  const copies = moves.map(({ source, volume }) => copyToVolume(server, source, volume));
  const commands = joinSuggestions([...copies, recreate(service)], ' && ');
  if (moves.some(({ source }) => source.place === 'memory'))
    return advice`${edit}. Remove its tmpfs, and stop all clients, but not the server. Then copy the data: ${commands}`;
  // An image that has no volume for ZooKeeper is unlikely to have one for the application that it bundles.
  const precaution = moves.some(({ source }) => source.place === 'container') ? SAVE_APPLICATION_FILES : '';
  return advice`${edit}${precaution}. Then copy the data: ${composeCommand(service, 'stop', service.service)} && ${commands}`;
}

function copyToVolume(server: ServerFacts, { target, place }: VolatileFolder, volume: string): Suggestion {
  const name = labelOf(server);
  const read = place === 'memory' ? cmd`docker exec ${name} tar -cC ${target} .` : cmd`docker cp ${name}:${target}/. -`;
  // tar gives the folders their owners.
  const script = `${requireNoFiles('/to/*')}; tar -xC /to`;
  const image = server.runtime?.container?.image ?? [];
  return advice`${read} | ${cmd`docker run --rm -i -u 0 -v ${volume}:/to --entrypoint sh ${image} -c ${script}`}`;
}

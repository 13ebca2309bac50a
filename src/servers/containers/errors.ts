/** The errors for a value of `--docker` that selects no ensemble, or several. Each lists values that work. */
import { COMPOSE_LABEL, type ContainerDetails, type ContainerSummary, type Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { advice, cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { listServerGroups } from './list-groups.js';
import { namesThisFolder } from './match-folder.js';
import { serviceOf, type NameMatch } from './match-name.js';
import type { ContainerServer } from './read-server.js';

interface Request {
  readonly name: string;
  readonly flag: string;
}

type Choice = Pick<NameMatch, 'name' | 'description'>;

export async function notFoundError(
  engine: Engine,
  match: NameMatch | undefined,
  all: readonly ContainerSummary[],
  request: Request,
): Promise<ZkdError> {
  const { name } = request;
  const details = { docker: name };
  const namesakes = all.filter(({ labels }) => labels[COMPOSE_LABEL.service] === name);
  const services = [...new Set(namesakes.flatMap((container) => serviceOf(container) ?? []))].sort();
  if (!match && services.length > 0) {
    const suggestions = services.map((service) => suggestChoice(`project ${service.split('/')[0]}`, service, request));
    const message = `"${name}" is a compose service, which requires the name of its project`;
    return new ZkdError('not-found', message, { suggestions, details });
  }
  const message = match ? `No ZooKeeper server was found in ${match.description}` : describeUnknownName(name);
  const groups = await listServerGroups(engine);
  const choices = groups.map((group) => suggestChoice(group.containers.join(', '), group.name, request));
  const suggestions = choices.length > 0 ? choices : [cmd`docker ps --all`];
  return new ZkdError('not-found', message, { suggestions, details });
}

function describeUnknownName(name: string): string {
  if (!namesThisFolder(name)) return `This engine has no compose project, service or container "${name}"`;
  const service = name.slice('./'.length);
  const subject = service === '' ? 'project' : `service "${service}"`;
  return `This engine has no compose ${subject} whose compose file is in this folder`;
}

export function severalProjectsError(choices: readonly Choice[], request: Request): ZkdError {
  return new ZkdError('usage', 'Compose has started several projects from this folder: choose one', {
    suggestions: choices.map(({ name, description }) => suggestChoice(description, name, request)),
    details: { docker: request.name },
  });
}

const suggestChoice = (subject: string, value: string, { flag }: Request): Suggestion =>
  advice`For ${subject}: ${cmd`${flag} ${value}`}`;

export function ambiguousNameError({ id }: ContainerDetails, request: Request): ZkdError {
  const { name } = request;
  return new ZkdError('usage', `"${name}" is the name of both a compose project and another container`, {
    suggestions: [
      suggestChoice('the project', `${name}/`, request),
      suggestChoice('the container', id.slice(0, 12), request),
    ],
    details: { docker: name },
  });
}

export function severalEnsemblesError(
  { description }: Choice,
  groups: readonly (readonly ContainerServer[])[],
  request: Request,
): ZkdError {
  const ensembles = groups.map((group) => group.map(({ container }) => container.name));
  // A container that has the name of its project can be selected only by its id.
  const valueOf = ({ container: { id, name } }: ContainerServer): string =>
    name === request.name ? id.slice(0, 12) : name;
  const suggestions = groups.flatMap(([first], index) =>
    first ? suggestChoice(ensembles[index]?.join(', ') ?? '', valueOf(first), request) : [],
  );
  return new ZkdError('usage', `The servers of ${description} do not list each other as members: choose one`, {
    suggestions,
    details: { docker: request.name, ensembles },
  });
}

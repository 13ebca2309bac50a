/** The errors for a value of `--docker` that selects no ensemble, or several. Each lists values that work. */
import { COMPOSE_LABEL, type ContainerDetails, type ContainerSummary, type Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { advice, cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import type { ContainerServer } from './container-server.js';
import { listServerGroups } from './list-groups.js';
import { namesThisFolder } from './match-folder.js';
import { serviceOf, type NameMatch } from './match-name.js';
import type { Selection } from './select-servers.js';

interface Request {
  readonly name: string;
  readonly flag: string;
}

type Choice = Pick<NameMatch, 'name' | 'description'>;

export async function notFoundError(
  engine: Engine,
  match: (NameMatch & Selection) | undefined,
  all: readonly ContainerSummary[],
  request: Request,
): Promise<ZkdError> {
  const { name } = request;
  const details = { docker: name, reason: 'no-servers' } as const;
  const namesakes = all.filter(({ labels }) => labels[COMPOSE_LABEL.service] === name);
  const services = [...new Set(namesakes.flatMap((container) => serviceOf(container) ?? []))].sort();
  if (!match && services.length > 0) {
    const suggestions = services.map((service) => suggestChoice(`project ${service.split('/')[0]}`, service, request));
    const message = `"${name}" is a compose service, which requires the name of its project`;
    return new ZkdError('not-found', message, { suggestions, details });
  }
  const stopped = match && stoppedError(match, request);
  if (stopped) return stopped;
  const message = match ? describeAbsence(match) : describeUnknownName(name);
  const groups = await listServerGroups(engine);
  const choices = groups.map((group) => suggestChoice(group.containers.join(', '), group.name, request));
  const suggestions = choices.length > 0 ? choices : [cmd`docker ps --all`];
  return new ZkdError('not-found', message, { suggestions, details });
}

const describeAbsence = ({ description }: Choice): string => `No ZooKeeper server was found in ${description}`;

/** A container that has exited may have run a server, of which only its process showed a sign. */
function stoppedError(match: NameMatch & Selection, request: Request): ZkdError | undefined {
  const stopped = match.containers.filter(({ state }) => state === 'exited');
  if (stopped.length < match.containers.length) return undefined;
  const names = stopped.map(({ name }) => name);
  const problem = match.kind === 'project' ? undefined : match.candidates[0]?.configProblem;
  const choices =
    match.kind === 'project' ? names.map((name) => suggestChoice(`the files of ${name}`, name, request)) : [];
  const message = `${describeAbsence(match)}, which is stopped${problem ? `: ${problem.reason}` : ''}`;
  return new ZkdError('not-found', message, {
    suggestions: [
      ...choices,
      ...(problem?.fix ? [problem.fix] : []),
      'zkd also finds a server by its process, once that runs',
    ],
    details: { docker: request.name, reason: 'no-servers' },
  });
}

export function severalPortsError({ container, clientPorts = [] }: ContainerServer, request: Request): ZkdError {
  const name = serviceOf(container) ?? container.name;
  return new ZkdError('usage', `Container "${container.name}" runs several servers: choose one`, {
    suggestions: clientPorts.map((port) => suggestChoice(`port ${port}`, `${name}:${port}`, request)),
    details: { docker: request.name, reason: 'servers-not-chosen' },
  });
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
    details: { docker: request.name, reason: 'servers-not-chosen' },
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
    details: { docker: name, reason: 'servers-not-chosen' },
  });
}

export function severalEnsemblesError(
  { description }: Choice,
  groups: readonly (readonly ContainerServer[])[],
  request: Request,
): ZkdError {
  const ensembles = groups.map((group) => group.map(({ container }) => container.name));
  const suggestions = groups.flatMap((group, index) => {
    const [first] = group;
    if (!first) return [];
    const others = groups.flat().filter((server) => !group.includes(server));
    return suggestChoice(ensembles[index]?.join(', ') ?? '', nameTarget(first, others, request), request);
  });
  return new ZkdError('usage', `The servers of ${description} do not list each other as members: choose one`, {
    suggestions,
    details: { docker: request.name, ensembles, reason: 'servers-not-chosen' },
  });
}

/** Returns a name that selects none of the others. A service is best, because the doctor then reads its project. */
function nameTarget({ container }: ContainerServer, others: readonly ContainerServer[], request: Request): string {
  const service = serviceOf(container);
  if (service !== undefined && others.every((other) => serviceOf(other.container) !== service)) return service;
  // A container that has the name of its project can be selected only by its id.
  return container.name === request.name ? container.id.slice(0, 12) : container.name;
}

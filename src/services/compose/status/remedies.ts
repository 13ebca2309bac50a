/** Says what belongs to a project, and what `compose up` repairs. Pure. */
import { COMPOSE_LABEL, isOneOff, type ContainerSummary } from '../../../engine/index.js';
import type { Advice, CommandLine, Suggestion } from '../../../runtime/text/suggestion.js';
import type { Deployment } from '../../status/index.js';
import type { Project } from '../project/index.js';

/** `up` leaves the services of inactive profiles alone, so they are no part of the status. */
export function describeDeployment(project: Project, up: Advice, startsAgent: boolean): Deployment {
  const inactive = project.inactiveServices.map(({ name }) => name);
  const includes = ({ labels }: ContainerSummary): boolean =>
    labels[COMPOSE_LABEL.project] === project.name &&
    COMPOSE_LABEL.hash in labels &&
    !isOneOff(labels) &&
    !inactive.includes(labels[COMPOSE_LABEL.service] ?? '');
  const delivers = (name: string, path: string): boolean =>
    project.services.some(
      ({ registeredNames, configFiles }) =>
        registeredNames.includes(name) && configFiles.some((file) => file.path === path),
    );
  return { command: up, startsAgent, includes, delivers };
}

function startsEnsemble([program, topic, verb, ...args]: CommandLine): boolean {
  if (program !== 'zkd' || topic !== 'cluster') return false;
  return verb === 'start' || (verb === 'up' && !args.some((arg) => arg.startsWith('-')));
}

/** Replaces the commands that start an ensemble, because only `up` also creates the project's network. */
export function startWithProject(suggestion: Suggestion, { commands: [up] }: Advice): Suggestion {
  if (typeof suggestion === 'string' || !up) return suggestion;
  return suggestion.mapCommands((words) => (startsEnsemble(words) ? up : words));
}

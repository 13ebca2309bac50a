/** What does the job of a command for managed ensembles on the containers that `--docker` selects. Pure. */
import { COMPOSE_LABEL, type ContainerSummary } from '../../../engine/index.js';
import { advice, cmd, type Suggestion } from '../../../runtime/text/suggestion.js';

interface Servers {
  readonly containers: readonly ContainerSummary[];
  /** The names of all containers, or a placeholder if they are unknown or the user means only some of them. */
  readonly all: readonly string[];
  /** The name of the only container, or else a placeholder. */
  readonly one: string;
  readonly argv: readonly string[];
}

type Job = (servers: Servers) => Suggestion[];

const PLACEHOLDER = 'CONTAINER';

export const USE_COPY = advice`To work on a copy that zkd manages: ${cmd`zkd cluster backup --output copy.tar.gz`} && ${cmd`zkd cluster restore copy.tar.gz copy`}`;

const copy: Job = () => [USE_COPY];

const unpause: Job = ({ containers }) =>
  containers.filter(({ state }) => state === 'paused').map(({ name }) => cmd`docker unpause ${name}`);

const start: Job = (servers) => [
  ...unpause(servers),
  advice`${cmd`docker start ${servers.all}`} && ${cmd`zkd cluster wait`}`,
];

const remove: Job = ({ all, containers: [first] }) => {
  const project = first?.labels[COMPOSE_LABEL.project];
  const removal =
    project === undefined || all.includes(PLACEHOLDER)
      ? advice`To remove them afterwards: ${cmd`docker rm ${all}`}`
      : advice`To remove the whole project: ${cmd`docker compose --project-name ${project} down`}`;
  return [
    advice`To stop the servers, and keep their data: ${cmd`docker stop ${all}`}`,
    removal,
    'After a removal, new containers get only the data in named volumes and mounted folders',
  ];
};

const fault: Job = (servers) => {
  const { argv, one } = servers;
  const verb = argv.find((word) => word === 'kill' || word === 'pause');
  if (verb === undefined) return copy(servers);
  const undo = verb === 'kill' ? 'start' : 'unpause';
  return [cmd`docker ${verb} ${one}`, advice`To end the fault: ${cmd`docker ${undo} ${one}`}`];
};

const heal: Job = (servers) => [
  ...unpause(servers),
  ...servers.containers.filter(({ state }) => state === 'exited').map(({ name }) => cmd`docker start ${name}`),
  cmd`zkd doctor`,
];

const JOBS: Readonly<Record<string, Job>> = {
  'cluster start': start,
  'cluster up': (servers) => [...start(servers), ...copy(servers)],
  'cluster stop': ({ all }) => [cmd`docker stop ${all}`],
  'cluster restart': ({ one }) => [
    advice`For one server at a time: ${cmd`docker restart ${one}`} && ${cmd`zkd cluster wait`}`,
  ],
  'cluster rm': remove,
  'cluster down': remove,
  'cluster ps': ({ all }) => [cmd`docker ps --all ${all.flatMap((name) => ['--filter', `name=^${name}$`])}`],
  'cluster inspect': ({ all }) => [cmd`docker inspect ${all}`],
  'cluster exec': ({ one }) => [cmd`docker exec ${one} COMMAND`],
  'cluster shell': () => [cmd`zkd znode shell`],
  'cluster fault': fault,
  'cluster heal': heal,
};

export function suggestDockerJob(
  command: string,
  argv: readonly string[],
  containers: readonly ContainerSummary[],
): Suggestion[] {
  const names = containers.map(({ name }) => name);
  const [one = PLACEHOLDER] = names.length === 1 ? names : [];
  const meansAll = names.length > 0 && !argv.some((word) => /^(?:--member|\d+$)/.test(word));
  const suggestions = (JOBS[command] ?? copy)({ containers, all: meansAll ? names : [one], one, argv });
  if (!suggestions.join().includes(PLACEHOLDER)) return suggestions;
  return [...suggestions, advice`To see the container and the role of each server: ${cmd`zkd cluster status`}`];
}

/** The feed for the summary of `cluster status --services`. */
import { formatBalancer, formatLocation, renderAgent } from '../../cli/render/services/status.js';
import { PLAIN_STYLE } from '../../cli/terminal/style.js';
import { cmd } from '../../runtime/text/suggestion.js';
import type { ServiceProblem, ServicesStatus, ServiceStatus } from '../../services/status/index.js';
import { SecretReads } from '../secret-filter.js';
import { pollOnStatusChange, type FeedContext } from './feed.js';

/** Each check opens a session, inspects the running containers, and queries the balancers. */
const INTERVAL_MS = 15_000;

const PROBLEM_SUMMARIES: Readonly<Record<ServiceProblem['kind'], string>> = {
  agent: 'The agent has a problem',
  replica: 'A replica has a problem',
  service: 'No replica is ready',
  config: 'A delivered file is outdated',
  balancer: 'A load balancer has a problem',
  unknown: 'Something could not be checked',
};

/** Keeps only the kind and the service of a problem, because its texts may quote the data of a znode. */
function redactProblem({ kind, service }: ServiceProblem<string>): ServiceProblem<string> {
  const message = service === null ? PROBLEM_SUMMARIES[kind] : `${service}: ${PROBLEM_SUMMARIES[kind]}`;
  return {
    kind,
    service,
    message,
    fix: 'The details are hidden, because they may contain secrets. Run the command above.',
  };
}

/** Leaves out the names and images of the replicas, which may come from hidden records. */
function summarizeService(service: ServiceStatus) {
  const { name, ready, replicas, registered, config, balancers } = service;
  const location = formatLocation(service);
  return {
    name,
    location,
    ready,
    replicas: replicas.length,
    registered,
    config,
    balancers: balancers.map(formatBalancer),
  };
}

function summarize({ services, agents, problems }: ServicesStatus<string>, hasReadSecret: boolean) {
  return {
    time: new Date().toISOString(),
    services: (services ?? []).map(summarizeService),
    agents: (agents ?? []).map((agent) => renderAgent(agent, PLAIN_STYLE)),
    problems: hasReadSecret ? problems.map(redactProblem) : problems,
  };
}

/** Yields null for a target that the command rejects. */
export const servicesStatusFeed = {
  command: () => cmd`zkd cluster status --services`,
  async *follow(_: string, context: FeedContext) {
    const { checkServices, monitor, signal } = context;
    if (!checkServices) {
      yield null;
      return;
    }
    const read = async () => {
      // Without its secrets, a current file would count as outdated, and a valid record as damaged.
      const secrets = new SecretReads(context);
      const members = await monitor.status.read(signal);
      const status = await checkServices(members, (session) => secrets.reveal(session), signal);
      return summarize(status, secrets.hasOccurred);
    };
    yield* pollOnStatusChange(read, { ...context, intervalMs: INTERVAL_MS });
  },
};

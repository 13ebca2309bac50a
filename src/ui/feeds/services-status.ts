/** The feed for the summary of `cluster status --services`. */
import { isDeepStrictEqual } from 'node:util';
import { formatBalancer, formatLocation, renderAgent } from '../../cli/render/services/status.js';
import { PLAIN_STYLE } from '../../cli/terminal/style.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { cmd } from '../../runtime/text/suggestion.js';
import type { ServiceProblem, ServicesStatus, ServiceStatus } from '../../services/status/index.js';
import type { ServicesCheck } from '../context.js';
import { filterSession, SecretReads } from '../secret-filter.js';
import { pollOnStatusChange, type FeedContext } from './feed.js';

/** Each check opens a session, inspects the running containers, and queries the balancers. */
const INTERVAL_MS = 15_000;

type Problem = ServiceProblem<string>;

function redactProblem({ kind, service }: Problem): Problem {
  const subject = service === null ? 'a problem' : `a problem of ${service}`;
  const message = `The details of ${subject} are hidden, because they may contain secrets`;
  return { kind, service, message, fix: 'Run the command above, with your login in ZKD_AUTH or ZKD_AUTH_FILE.' };
}

/** Keeps the texts of a problem only if a check that cannot read secrets gives the same ones. */
async function redactProblems(
  problems: readonly Problem[],
  checkWithoutSecrets: () => Promise<ServicesStatus<string>>,
) {
  if (problems.length === 0) return problems;
  const harmless = await checkWithoutSecrets().then(
    (status) => status.problems,
    ignoreError('The details of all problems are hidden', { fallback: [] }),
  );
  const isHarmless = (problem: Problem): boolean => harmless.some((other) => isDeepStrictEqual(other, problem));
  return problems.map((problem) => (isHarmless(problem) ? problem : redactProblem(problem)));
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

async function readSummary(checkServices: ServicesCheck, context: FeedContext) {
  const { monitor, signal } = context;
  const members = await monitor.status.read(signal);
  // Without its secrets, a current file would count as outdated, and a valid record as damaged.
  const secrets = new SecretReads(context);
  const status = await checkServices(members, (session) => secrets.reveal(session), signal);
  const checkWithoutSecrets = () => checkServices(members, (session) => filterSession(session, context), signal);
  return {
    time: new Date().toISOString(),
    healthy: status.healthy,
    areMembersHealthy: members.healthy,
    services: (status.services ?? []).map(summarizeService),
    agents: (status.agents ?? []).map((agent) => renderAgent(agent, PLAIN_STYLE)),
    problems: secrets.hasOccurred ? await redactProblems(status.problems, checkWithoutSecrets) : status.problems,
  };
}

/** Yields null for a target that the command rejects. */
export const servicesStatusFeed = {
  command: () => cmd`zkd cluster status --services`,
  async *follow(_: string, context: FeedContext) {
    const { checkServices } = context;
    if (!checkServices) {
      yield null;
      return;
    }
    yield* pollOnStatusChange(() => readSummary(checkServices, context), { ...context, intervalMs: INTERVAL_MS });
  },
};

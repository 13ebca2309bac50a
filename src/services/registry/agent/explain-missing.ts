/** Explains why a container has no record, by repeating the decision of the agent. */
import type { ContainerDetails } from '../../../engine/index.js';
import { hasCode } from '../../../errors.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import {
  desiredRecords,
  type DesiredRecord,
  type EngineFacts,
  type Omission,
  type RegistrationRules,
} from '../records/desired-records.js';
import type { EngineView, Registration } from '../records/join-containers.js';
import { withIdSource } from '../records/labels.js';
import { readMarks } from '../records/marks.js';
import { servicePath } from '../records/registry-paths.js';
import { findAgent, type AgentPresence, type ProcessCheck } from './running-agent.js';

export interface MissingRecord extends Omit<Omission, 'kind'> {
  /** `taken` if another instance has the record's path, and `unwritten` if nothing speaks against the record. */
  readonly kind: Omission['kind'] | 'taken' | 'unwritten';
}

export interface AgentView {
  readonly agent: AgentPresence;
  readonly rules: RegistrationRules;
  readonly facts: EngineFacts;
}

/** The rules of the agent that zkd suggests. */
const DEFAULT_RULES = { advertise: 'network', tags: [], payload: 'none' } as const;

/** Reads what the agent's decisions depend on. The `assumed` rules apply unless an agent is running. */
export async function readAgentView(
  session: ZooKeeperSession,
  { engine: identity, containers }: EngineView,
  assumed: Partial<RegistrationRules> & Pick<RegistrationRules, 'root'>,
  isRunning?: ProcessCheck,
): Promise<AgentView> {
  const ignoreDenial = ignoreError('Most causes do not depend on marks', { only: (error) => hasCode(error, 'denied') });
  const [agent, marks] = await Promise.all([
    findAgent(session, identity.id, assumed.root, isRunning),
    readMarks(session, identity.id).catch(ignoreDenial),
  ]);
  const facts: EngineFacts = {
    identity,
    marks,
    find: (id) => containers.find((container) => container.id === id),
    list: () => containers,
  };
  const isExplicit = agent.stored?.flags?.isExplicit ?? true;
  const rules = { ...DEFAULT_RULES, isExplicit, ...assumed, ...agent.rules, filter: agent.filter };
  return { agent, rules, facts };
}

/** Returns the services of a container that are not among the registrations, each with the cause. Pure. */
export function explainMissing(
  container: ContainerDetails,
  registrations: readonly Registration[],
  view: AgentView,
): MissingRecord[] {
  const { records, omissions } = desiredRecords(container, view.rules, view.facts);
  const own = registrations.filter((registration) => registration.container?.id === container.id);
  const isMissing = ({ service }: { readonly service: string }): boolean =>
    !own.some((registration) => registration.service === service);
  const explain = ({ path, idSource, record: { service, id } }: DesiredRecord): MissingRecord => {
    const isTaken = registrations.some((registration) => registration.path === path);
    if (isTaken)
      return { kind: 'taken', service, id, cause: withIdSource(`another instance is registered as ${path}`, idSource) };
    return {
      kind: 'unwritten',
      service,
      id,
      cause: describeUnwritten(servicePath(view.rules.root, service), view.agent),
    };
  };
  const withSource = (omission: Omission): Omission =>
    omission.kind === 'filtered' && view.agent.state === 'absent'
      ? { ...omission, cause: `${omission.cause}. The last agent has stored that filter, so start one with another` }
      : omission;
  return [
    ...omissions.filter(isMissing).map(withSource),
    ...records.filter(({ record }) => isMissing(record)).map(explain),
  ];
}

function describeUnwritten(path: string, agent: AgentPresence): string {
  if (agent.state === 'running')
    return `the agent (${agent.description}) has no record for it, for example because it recently got its stop signal; check the agent's log`;
  const reason = agent.state === 'absent' ? 'no agent is running' : 'there is no permission to check for an agent';
  return `it has no record below ${path}, and ${reason}`;
}

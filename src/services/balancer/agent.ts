/** Runs the agent that registers containers. Once the agent is the leader, it also updates its engine's balancers. */
import { messageOf } from '../../errors.js';
import { identifyRegistry, runAgent, type AgentContext, type AgentRules } from '../registry/index.js';
import { retryDuringOutage } from '../../runtime/async/retry-during-outage.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import type { Suggestion } from '../../runtime/text/suggestion.js';
import type { FollowedZooKeeper } from './followers.js';
import { reconcileBalancers, type ReconcileLog } from './reconcile.js';
import type { SyncOutcome } from './sync.js';
import { ignoreError } from '../../runtime/ignore-error.js';

interface LogFormat {
  readonly describeSync: (name: string, synced: SyncOutcome) => string;
  /** Returns a text in which the commands select the agent's engine. */
  readonly render: (text: Suggestion) => string;
}

/** Runs the agent and the balancer reconciliation. */
export async function runAgentWithBalancers(
  rules: AgentRules,
  context: AgentContext,
  { describeSync, render }: LogFormat,
): Promise<void> {
  const controller = new AbortController();
  const signal = AbortSignal.any([context.signal, controller.signal]);
  const report = (level: 'info' | 'warning', message: string): void =>
    context.log({ level, event: 'balancer', message });
  const log: ReconcileLog = {
    synced: ({ name }, synced) => report('info', describeSync(name, synced)),
    failed: (name, error) => report('warning', `${name}: ${messageOf(error)}`),
    skipped: (warning) => report('warning', render(warning)),
    recovered: (name) => report('info', `${name}: up to date again`),
    // The agent already reports the state of its own session.
    connection: () => undefined,
  };
  const onOutage = (error: unknown): void =>
    report('warning', `Cannot update the load balancers yet: ${messageOf(error)}`);
  let registryId: string | undefined;
  const registry = async (): Promise<FollowedZooKeeper> => ({
    ...rules,
    ...(await context.identify?.()),
    registryId,
    isAgent: true,
  });
  let identifying: Promise<void> | undefined;
  let balancing: Promise<void> | undefined;
  // The id is read for each session, because a restore may have changed it. Once the reconciliation has started, it
  // survives lost sessions, as the agent does.
  const startBalancing = async (session: ZooKeeperSession): Promise<void> => {
    const isOutage = (): boolean => session.state !== 'expired' && session.state !== 'closed';
    registryId = await retryDuringOutage({ signal, isOutage, onOutage }, () => identifyRegistry(session));
    balancing ??= reconcileBalancers({ ...context, registry, windowMs: session.timeoutMs, signal, log });
  };
  const onLead = (session: ZooKeeperSession): void => {
    identifying = startBalancing(session).catch(ignoreError('The agent tries again when it next becomes the leader'));
  };
  try {
    await runAgent(rules, { ...context, onLead });
  } finally {
    controller.abort();
    await identifying;
    await balancing;
  }
}

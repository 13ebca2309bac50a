/** Runs the agent that registers containers. Once the agent is the leader, it also updates its engine's balancers. */
import { messageOf } from '../../errors.js';
import {
  identifyRegistry,
  runAgent,
  type AgentContext,
  type AgentRules,
  type RegistryIdentity,
} from '../registry/index.js';
import { retryDuringOutage } from '../../runtime/async/retry-during-outage.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import { reconcileBalancers, type ReconcileLog } from './reconcile.js';
import type { SyncOutcome } from './sync.js';
import { ignoreError } from '../../runtime/ignore-error.js';

/** Runs the agent and the balancer reconciliation. `describe` formats a change of a balancer for the log. */
export async function runAgentWithBalancers(
  rules: AgentRules,
  context: AgentContext,
  describe: (name: string, synced: SyncOutcome) => string,
): Promise<void> {
  const controller = new AbortController();
  const signal = AbortSignal.any([context.signal, controller.signal]);
  const report = (level: 'info' | 'warning', message: string): void =>
    context.log({ level, event: 'balancer', message });
  const log: ReconcileLog = {
    synced: ({ name }, synced) => report('info', describe(name, synced)),
    failed: (name, error) => report('warning', `${name}: ${messageOf(error)}`),
    recovered: (name) => report('info', `${name}: up to date again`),
    // The agent already reports the state of its own session.
    connection: () => undefined,
  };
  const onOutage = (error: unknown): void =>
    report('warning', `Cannot update the load balancers yet: ${messageOf(error)}`);
  let registryId: string | undefined;
  const registry = (): RegistryIdentity => ({ ...rules, registryId });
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

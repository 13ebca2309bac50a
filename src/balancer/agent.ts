/** Runs the agent that registers containers. Once the agent is the leader, it also updates its engine's balancers. */
import { messageOf } from '../errors.js';
import { identifyRegistry, runAgent, type AgentContext, type AgentRules } from '../registry/index.js';
import { retryDuringOutage } from '../runtime/async/retry-during-outage.js';
import type { ZooKeeperSession } from '../zookeeper/index.js';
import { reconcileBalancers, type ReconcileLog } from './reconcile.js';
import type { SyncOutcome } from './sync.js';
import { logIgnoredError } from '../runtime/ignore-error.js';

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
  let balancing: Promise<unknown> | undefined;
  // Once the reconciliation has started, it survives lost sessions, as the agent does. If the reconciliation fails to
  // start, it is tried again the next time that the agent becomes the leader.
  const onLead = (session: ZooKeeperSession): void => {
    const isOutage = (): boolean => session.state !== 'expired' && session.state !== 'closed';
    balancing ??= retryDuringOutage({ signal, isOutage, onOutage }, () => identifyRegistry(session)).then(
      (registryId) => reconcileBalancers({ ...context, registryId, windowMs: session.timeoutMs, signal, log }),
      (error: unknown) => {
        logIgnoredError('The agent tries again when it next becomes the leader', error);
        balancing = undefined;
      },
    );
  };
  try {
    await runAgent(rules, { ...context, onLead });
  } finally {
    controller.abort();
    await balancing;
  }
}

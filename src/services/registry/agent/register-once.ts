/** Registers an engine's containers once, for scripts. The records are persistent: they outlive this process. */
import type { Engine, EngineIdentity } from '../../../engine/index.js';
import { ZkdError } from '../../../errors.js';
import type { ChangePlan } from '../../../runtime/change.js';
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import { readMarks } from '../records/marks.js';
import { ContainerObserver } from './container-observer.js';
import { readAgentRecords, RecordReconciler, type ReconcilerOptions, type RecordChange } from './record-reconciler.js';
import { isAutomaticHolder } from './automatic-lease.js';
import { acquireLease, agentLeasePath, readLeaseHolder, releaseLease } from './leader-lease.js';
import { describeOtherFilter, findAgent, leaseDetailsOf } from './running-agent.js';
import { createStoredRules, describeFilterChange, readStoredRules, writeStoredRules } from './stored-rules.js';
import { desiredRecords, type RegistrationRules } from '../records/desired-records.js';
import { ignoreError } from '../../../runtime/ignore-error.js';

export interface RegisterOnceResult {
  /** The changes to the records; empty if everything was up to date. */
  readonly changes: readonly RecordChange[];
  /** Number of records after the call. */
  readonly registered: number;
  readonly problems: readonly { readonly container: string; readonly problem: string }[];
  /** Warnings about what was skipped, and about records that may cause problems for other clients. */
  readonly notes: readonly string[];
}

/**
 * Plans `containers agent --once`, which replaces an automatic agent. Rejects with `conflict` while another agent
 * registers the same containers.
 */
export async function planRegisterOnce(
  rules: RegistrationRules,
  engine: Engine,
  session: ZooKeeperSession,
  signal: AbortSignal = new AbortController().signal,
): Promise<ChangePlan<RegisterOnceResult>> {
  const identity = await engine.identify();
  const leaseBase = agentLeasePath(identity.id, rules.root);
  const holder = await findUserAgent(session, leaseBase);
  if (holder !== undefined) throw agentConflictError(identity, holder);
  const context = { engine, session, identity };
  return {
    preview: () => previewPass(rules, context, 'persistent'),
    async apply() {
      await createStoredRules(session, leaseBase, rules);
      const onWait = async (leader: string): Promise<never> => {
        await releaseLease(session, leaseBase).catch(ignoreError('The node disappears with the session'));
        throw agentConflictError(identity, leader);
      };
      const options = {
        details: leaseDetailsOf(rules),
        isLeaving: isAutomaticHolder,
        outageTimeoutMs: session.timeoutMs,
      };
      const lease = await acquireLease(session, leaseBase, signal, onWait, options);
      const warnings = await writeStoredRules(session, leaseBase, rules);
      const result = await reconcileOnce(rules, context, { mode: 'persistent' });
      await session.delete(lease.path).catch(ignoreError('The lease also ends with the session'));
      return { ...result, notes: [...warnings, ...result.notes] };
    },
  };
}

/** Describes the holder of the lease, unless that is an automatic agent. */
async function findUserAgent(session: ZooKeeperSession, leaseBase: string): Promise<string | undefined> {
  const holder = await readLeaseHolder(session, leaseBase);
  return holder && !isAutomaticHolder(holder.details) ? holder.description : undefined;
}

/** Returns what an agent would change when it starts. If it would stand by, there are no changes. */
export async function previewAgent(
  rules: RegistrationRules,
  engine: Engine,
  session: ZooKeeperSession,
): Promise<RegisterOnceResult> {
  const identity = await engine.identify();
  const holder = await findUserAgent(session, agentLeasePath(identity.id, rules.root));
  if (holder === undefined) return previewPass(rules, { engine, session, identity }, 'ephemeral');
  const records = await readAgentRecords(session, rules.root, identity.id);
  const note = `Another agent (${holder}) is registering the containers of ${identity.name}; this one would stand by`;
  const difference = describeOtherFilter(await findAgent(session, identity.id, rules.root), rules.filter);
  const notes = difference === undefined ? [note] : [note, difference];
  return { changes: [], registered: records.length, problems: [], notes };
}

interface PassContext {
  readonly engine: Engine;
  readonly session: ZooKeeperSession;
  readonly identity: EngineIdentity;
}

async function previewPass(
  rules: RegistrationRules,
  context: PassContext,
  mode: ReconcilerOptions['mode'],
): Promise<RegisterOnceResult> {
  const stored = await readStoredRules(context.session, agentLeasePath(context.identity.id, rules.root));
  const result = await reconcileOnce(rules, context, { mode, dryRun: true });
  return { ...result, notes: [...describeFilterChange(stored, rules.filter), ...result.notes] };
}

async function reconcileOnce(
  rules: RegistrationRules,
  { engine, session, identity }: PassContext,
  options: Pick<ReconcilerOptions, 'mode' | 'dryRun'>,
): Promise<RegisterOnceResult> {
  const observer = new ContainerObserver(engine, { onChange: () => undefined, stopGraceMs: 0 });
  const [marks, records] = await Promise.all([
    readMarks(session, identity.id),
    readAgentRecords(session, rules.root, identity.id),
    observer.refresh(),
  ]);
  const changes: RecordChange[] = [];
  const reconciler = new RecordReconciler(session, {
    ...options,
    engineId: identity.id,
    existing: records,
    onChange: (change) => changes.push(change),
  });
  const problems: { container: string; problem: string }[] = [];
  const notes: string[] = [];
  await Promise.all(
    observer.ids.map(async (id) => {
      const container = observer.find(id);
      if (!container) return;
      const desired = desiredRecords(container, rules, {
        identity,
        marks,
        find: (otherId) => observer.find(otherId),
        list: () => observer.list(),
      });
      const conflicts = await reconciler.reconcile(id, desired.records);
      notes.push(...desired.notes);
      for (const problem of [...desired.problems, ...conflicts]) problems.push({ container: container.name, problem });
    }),
  );
  await reconciler.clearLeftovers(records);
  return { changes, registered: reconciler.size, problems, notes: [...new Set(notes)] };
}

function agentConflictError({ id, name }: EngineIdentity, agent: string): ZkdError {
  return new ZkdError('conflict', `An agent (${agent}) is already registering the containers of ${name}`, {
    suggestions: ['If that agent was killed, run the command again when its session has expired'],
    details: { engine: id, agent },
  });
}

/** What an agent does in addition when it runs in the background process. */
import { ZkdError } from '../../../errors.js';
import { systemClock } from '../../../runtime/async/retry-until.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import type { AgentContext } from '../agent/agent.js';
import type { AgentLogEntry } from '../agent/agent-log.js';
import type { BackgroundLink } from './agent-processes.js';
import type { AgentStore, DetachedAgent } from './agent-store.js';
import { waitForRemoval } from './ensemble-removal.js';

const STATE_CHECK_INTERVAL_MS = 1000;

/**
 * Returns a context with which the agent reports its start, and keeps its state file up to date. From now on, the
 * removal of its ensemble or of that file ends the agent.
 */
export async function enterBackground(
  link: BackgroundLink,
  store: AgentStore,
  context: AgentContext,
): Promise<AgentContext> {
  const agent = await store.read(link.stateFile);
  if (!agent) throw new ZkdError('failure', `The agent's state file "${link.stateFile}" was removed`);
  const update = createUpdater(store, agent);
  endWithEnsemble(agent, update, link, context).catch(ignoreError('The agent is already stopping'));
  endWithStateFile(agent, store, link, context).catch(ignoreError('The agent is already stopping'));
  const { startedAt, namespace } = agent;
  const warnings: string[] = [];
  let isStarting = true;
  return {
    ...context,
    ...(agent.isAutomatic ? { automatic: { startedAt } } : { detached: { startedAt, namespace } }),
    log(entry: AgentLogEntry): void {
      if (isStarting && entry.level === 'warning') warnings.push(entry.message);
      context.log(entry);
    },
    onReady(status): void {
      isStarting = false;
      void update({ status }).then(() => link.report({ status, warnings }));
    },
  };
}

type Update = (change: Partial<DetachedAgent>) => Promise<void>;

/** Returns a function that writes changes to the state file, one after another. */
function createUpdater(store: AgentStore, initial: DetachedAgent): Update {
  let agent = initial;
  let writing = Promise.resolve();
  return (change) => {
    agent = { ...agent, ...change };
    writing = writing.then(() => store.write(agent)).catch(ignoreError('The earlier state still identifies the agent'));
    return writing;
  };
}

async function endWithEnsemble(
  { scope: { cluster: name }, ensembleId: id }: DetachedAgent,
  update: Update,
  link: BackgroundLink,
  { engine, signal, log }: AgentContext,
): Promise<void> {
  if (name === undefined || id === undefined) return;
  await waitForRemoval(engine, { name, id, signal, onNewId: (ensembleId) => void update({ ensembleId }) });
  log({ level: 'info', event: 'engine', message: `Ensemble "${name}" was removed with its data; stopping` });
  link.terminate();
}

/** Ends the agent once no command can find it. A new agent may already have written its own state to the file. */
async function endWithStateFile(
  agent: DetachedAgent,
  store: AgentStore,
  link: BackgroundLink,
  { signal, log }: AgentContext,
): Promise<void> {
  let stored: DetachedAgent | undefined = agent;
  while (stored?.pid === agent.pid) {
    await systemClock.sleep(STATE_CHECK_INTERVAL_MS, signal);
    stored = await store.read(link.stateFile).catch(ignoreError('The file may still exist', { fallback: agent }));
  }
  log({ level: 'warning', event: 'problem', message: `The state file "${link.stateFile}" was removed; stopping` });
  link.terminate();
}

/** An agent on the fakes of a registry world. */
import { onTestFinished } from 'vitest';
import { ZkdError } from '../../../src/errors.js';
import { runAgent, type AgentRules } from '../../../src/services/registry/index.js';
import { openFakeSession } from '../../fakes/fake-session.js';
import type { RegistryWorld } from './registry-world.js';

export const RULES: AgentRules = {
  root: '/docker',
  advertise: 'network',
  isExplicit: true,
  tags: [],
  payload: 'none',
  resyncMs: 60_000,
  onExit: 'deregister',
};

const MAX_CLOCK_JUMP_MS = 100;

/** Starts an agent that runs until the end of the test. */
export function startAgent(
  { engine, znodes }: Pick<RegistryWorld, 'engine' | 'znodes'>,
  { isAutomatic, ...rules }: Partial<AgentRules> & { readonly isAutomatic?: boolean } = {},
): void {
  const stop = new AbortController();
  const open = () => openFakeSession(znodes);
  const automatic = isAutomatic ? { startedAt: '1' } : undefined;
  const agent = runAgent(
    { ...RULES, ...rules },
    { engine, open, automatic, signal: stop.signal, log: () => undefined },
  );
  // The simulated clock jumps to the next timer while a command is between two calls of a fake. Without a near timer,
  // one jump to the agent's resync or to a heartbeat would use up the time in which the command waits for the agent.
  const ticker = setInterval(() => undefined, MAX_CLOCK_JUMP_MS);
  onTestFinished(async () => {
    clearInterval(ticker);
    stop.abort(new ZkdError('terminated', 'stop'));
    await agent.catch(() => undefined);
  });
}

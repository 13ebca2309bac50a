import { expect, it } from 'vitest';
import { CRASH_LOOP_RULES, isInCrashLoop } from '../../../src/runtime/crash-loop.js';

it.each([
  [0, 'runs', 1, 'no rule'],
  [1, 'runs', 59, 'distrust afterExit'],
  [1, 'runs', 60, 'afterExit'],
  [1, 'waits', 900, 'distrust diagnose afterExit'],
  [2, 'runs', 29, 'giveUp distrust diagnose afterExit'],
  [2, 'runs', 30, 'distrust diagnose afterExit'],
  [2, 'runs', 599, 'diagnose afterExit'],
  [2, 'runs', 600, 'afterExit'],
  [2, 'runs', NaN, 'no rule'],
  [2, 'waits', 900, 'giveUp distrust diagnose afterExit'],
])(
  'a container with %d restarts that %s %d s after its start is in a loop for %s',
  (restarts, state, seconds, rules) => {
    const history = { restarts, isRestarting: state === 'waits', uptimeMs: 1000 * seconds };
    const matching = Object.entries(CRASH_LOOP_RULES).filter(([, rule]) => isInCrashLoop(history, rule));
    expect(matching.map(([name]) => name).join(' ') || 'no rule').toBe(rules);
  },
);

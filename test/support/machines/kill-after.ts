/** Kills a command at a chosen step of its work on a real engine. */
import { expect } from 'vitest';
import { endOf, startZkd } from '../zkd.js';
import { openCountingEngine } from './counting-engine.js';

/**
 * Kills it when the engine has made this change, before zkd has the answer. Answers false where it ended before. A kill
 * after a call that only reads would leave the same behind.
 */
export async function killAfter(args: readonly string[], change: number): Promise<boolean> {
  const engine = await openCountingEngine();
  try {
    const child = startZkd(args, { env: { DOCKER_HOST: engine.url } });
    const killed = { isSo: false };
    let changes = 0;
    engine.onAnswer = async ({ what }) => {
      if (!/^(GET|HEAD) /.test(what)) changes += 1;
      if (changes === change && !killed.isSo) killed.isSo = child.kill('SIGKILL');
      // What was asked at the same time gets no answer either.
      if (killed.isSo) await child;
    };
    const { exitCode, stderr } = endOf(await child);
    expect(exitCode, stderr).toBe(killed.isSo ? 137 : 0);
    return killed.isSo;
  } finally {
    await engine.close();
  }
}

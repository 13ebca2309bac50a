/**
 * Makes the runs for one project take turns, even while it has no ZooKeeper. Each run creates an empty volume whose
 * label names its process, and continues only if it then sees no volume of another process that may be running.
 */
import { randomBytes, randomInt } from 'node:crypto';
import type { ActionContext } from '../../../action-context.js';
import { describeCurrentProcess, isCertainlyDead, isCertainlyRunning } from '../../../cluster/index.js';
import type { Engine, VolumeSummary } from '../../../engine/index.js';
import { ZkdError } from '../../../errors.js';
import { systemClock } from '../../../runtime/async/retry-until.js';
import { step } from '../../../runtime/step-observer.js';
import { advice, cmd } from '../../../runtime/text/suggestion.js';

const LABEL = { project: 'zkd.turn', process: 'zkd.used-by' } as const;
const MIN_PAUSE_MS = 100;
const MAX_PAUSE_MS = 400;

interface TurnContext extends Omit<ActionContext, 'probe'> {
  /** How long to wait for a process of another machine, which may have been killed. */
  readonly timeoutMs: number;
}

type CurrentProcess = Awaited<ReturnType<typeof describeCurrentProcess>>;

/** Waits for the project's turn, and returns the function that ends it. */
export async function takeTurn(project: string, context: TurnContext): Promise<() => Promise<void>> {
  const { engine } = context;
  const self = await describeCurrentProcess(engine);
  const name = `zkd-${project}.turn-${randomBytes(4).toString('hex')}`;
  const release = (): Promise<void> => engine.removeVolume(name);
  for (;;) {
    await engine.createVolume(name, { [LABEL.project]: project, [LABEL.process]: JSON.stringify(self) });
    const claims = await listClaims(project, self, engine);
    if (claims.every((claim) => claim.name === name)) return release;
    await release();
    await step(context, `wait for another run for project ${project}`, () => waitForOthers(project, self, context));
  }
}

/** The pauses are random, so that two runs that have collided do not collide again. */
async function waitForOthers(project: string, self: CurrentProcess, context: TurnContext): Promise<void> {
  const deadline = systemClock.now() + context.timeoutMs;
  for (;;) {
    await systemClock.sleep(randomInt(MIN_PAUSE_MS, MAX_PAUSE_MS), context.signal);
    const claims = await listClaims(project, self, context.engine);
    if (claims.length === 0) return;
    const isRunning = claims.some((claim) => isCertainlyRunning(processOf(claim), self));
    if (!isRunning && systemClock.now() > deadline) throw otherRunError(project, claims);
  }
}

const processOf = ({ labels }: VolumeSummary): string => labels[LABEL.process] ?? '';

/** Returns the volumes of the processes that may be running, and removes the others. */
async function listClaims(project: string, self: CurrentProcess, engine: Engine): Promise<VolumeSummary[]> {
  const claims: VolumeSummary[] = [];
  for (const volume of await engine.listVolumes({ labels: { [LABEL.project]: project } })) {
    if (await isCertainlyDead(processOf(volume), self, engine)) await engine.removeVolume(volume.name);
    else claims.push(volume);
  }
  return claims;
}

function otherRunError(project: string, claims: readonly VolumeSummary[]): ZkdError {
  const removal = cmd`docker volume rm ${claims.map(({ name }) => name)}`;
  return new ZkdError('timeout', `Another zkd process may still be working on compose project "${project}"`, {
    suggestions: [advice`If it is no longer running: ${removal}`],
  });
}

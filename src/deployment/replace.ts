/** Replaces one container of a service. The new one is called `NAME.next` until the old one is gone. */
import { copyDelivered, moveDelivered } from '../configuration/index.js';
import { copyUserFolder } from '../cluster/index.js';
import type { ContainerSpec, ContainerSummary } from '../engine/index.js';
import { hasCode, messageOf } from '../errors.js';
import { readMarks } from '../registry/index.js';
import { executeChange, type ChangeOptions } from '../runtime/change.js';
import { rollBack } from '../runtime/rollback.js';
import { awaitServing } from './await-serving.js';
import { planDrain, planUndrain } from './drain.js';
import { findInstance, type DeploymentContext } from './instance.js';

/** The name of the container that this one was made to replace. */
const REPLACES_LABEL = 'zkd.replaces';

/** A drain is a step of a rollout that is already being applied. */
const WITHIN_ROLLOUT: ChangeOptions = { dryRun: false, yes: true };

export const nextName = (name: string): string => `${name}.next`;

/** The name that a container has after its rollout. */
export function finalName({ name, labels }: ContainerSummary): string {
  const replaced = labels[REPLACES_LABEL];
  return replaced !== undefined && name === nextName(replaced) ? replaced : name;
}

/** `started`: the new container, if a killed rollout has left it running. Removes one that does not become ready. */
export async function replace(
  old: ContainerSummary,
  spec: ContainerSpec,
  started: string | undefined,
  context: DeploymentContext,
): Promise<void> {
  const { engine, observer, signal } = context;
  const name = nextName(old.name);
  const step = `start ${name}, and wait until it is ready`;
  observer.start(step, { title: `start ${name}` });
  const id =
    started ??
    (await engine.createContainer({ ...spec, name, labels: { ...spec.labels, [REPLACES_LABEL]: old.name } }));
  try {
    const [before, next] = await Promise.all([findInstance(old.id, context), findInstance(id, context)]);
    if (started === undefined) {
      for (const network of old.networks)
        if (network.name !== spec.network) await engine.connectNetwork(network.name, id);
      await copyUserFolder(engine, old.id, id);
      await copyDelivered(context, before.view.engine, old, { id, name });
      await engine.startContainer(id);
    }
    await awaitServing(next, context, before);
  } catch (error) {
    observer.end(step, 'failed');
    if (signal.aborted) throw error;
    throw await rollBack(error, [{ description: `remove container ${name}`, run: () => takeBack(old, id, context) }]);
  }
  observer.end(step, 'done');
  await retire(old.id, context);
  // Its anonymous volumes stay, as after "docker rm".
  await engine.removeContainer(old.id, { force: true });
  await takeName(id, old.name, context);
}

export async function takeName(id: string, name: string, { engine, session }: DeploymentContext): Promise<void> {
  await moveDelivered(session, await engine.identify(), nextName(name), name);
  await engine.renameContainer(id, name);
}

/** Lets the old container serve again, and removes the new one. */
export async function takeBack(old: ContainerSummary, nextId: string, context: DeploymentContext): Promise<void> {
  const { engine, session } = context;
  const identity = await engine.identify();
  if ((await readMarks(session, identity.id)).has(`replaced-${old.id}`)) {
    await engine.startContainer(old.id);
    await executeChange(await planUndrain(old.id, context), WITHIN_ROLLOUT);
  }
  await retire(nextId, context);
  await moveDelivered(session, identity, nextName(old.name), null);
  await engine.removeContainer(nextId, { force: true, anonymousVolumes: true });
}

/** Connections that last longer than the time limit are cut: some never end. */
async function retire(id: string, context: DeploymentContext): Promise<void> {
  const drain = await planDrain(id, context, 'replaced');
  await executeChange(drain, WITHIN_ROLLOUT).catch((error: unknown) => {
    if (!hasCode(error, 'timeout')) throw error;
    context.observer.caution(`${messageOf(error)}; it is stopped now`);
  });
  await context.engine.stopContainer(id);
}

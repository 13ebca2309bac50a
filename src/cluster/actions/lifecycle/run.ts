/** `run -- COMMAND`: provides an ensemble that exists only while a command is running. */
import { randomBytes } from 'node:crypto';
import { messageOf } from '../../../errors.js';
import type { ContainerSummary } from '../../../engine/index.js';
import type { ImageChoice } from '../../../engine/images/index.js';
import { takeDown } from '../removal/down.js';
import { bringUp, type UpResult } from '../up/up.js';
import { exportEnsemble } from '../../logs/export.js';
import { ExportFolder } from '../../logs/export-folder.js';
import { LABEL } from '../../model/names.js';
import { DEFAULT_SETTINGS } from '../../model/settings.js';
import { readEnvironment, type Environment } from '../../observe/environment.js';
import { observe } from '../../observe/observe.js';
import { describeCurrentProcess, isCertainlyDead, type ProcessOwner } from '../../observe/process-owner.js';
import { findImage } from '../../gather/image.js';
import type { UpContext } from '../../gather/up-context.js';
import type { UpRequest } from '../../plan/up-request.js';
import { issueRunUser, removeRunFiles, withRunFiles } from '../users/run-user.js';
import { findDependents, findRemovableDependents } from './run-dependents.js';
import { findLeftVolumes } from './run-volumes.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import { advice, cmd } from '../../../runtime/text/suggestion.js';
import type { ActionContext } from '../../../action-context.js';

export const generateRunName = (): string => `run-${randomBytes(4).toString('hex')}`;

/**
 * Creates an ensemble, runs `work`, and removes the ensemble. If `work` resolves to false, the logs are exported to the
 * folder `logs`. For a secure ensemble, the environment also contains the variables of a user.
 */
export async function withEnsemble(
  { logs, ...request }: UpRequest & { readonly logs: string | undefined },
  context: UpContext,
  work: (environment: Environment) => Promise<boolean>,
): Promise<UpResult> {
  const { engine } = context;
  const { name } = request;
  const explicitSettings = { clientPort: 'auto', ...request.explicitSettings } as const;
  if (logs !== undefined) await ExportFolder.check(logs);
  const currentProcess = await describeCurrentProcess(engine);
  const abandoned = await findAbandoned(currentProcess, context);
  if (request.dryRun) return previewRun({ ...request, explicitSettings }, abandoned, context);
  const image =
    abandoned.length > 0 ? await validateRun({ ...request, explicitSettings }, abandoned, context) : undefined;
  await removeAbandoned(abandoned, context);
  const owner = JSON.stringify(currentProcess);
  let result: UpResult | undefined;
  let hasSucceeded = false;
  try {
    const keepOnFailure = request.keepOnFailure || logs !== undefined;
    // The members trust this user from their first start, so none has to restart.
    const runUser = explicitSettings.secure ? await issueRunUser() : undefined;
    const users = runUser && { users: () => [runUser.user] };
    result = await bringUp({ ...request, ...users, explicitSettings, owner, keepOnFailure }, context, { image });
    const environment = await readEnvironment(engine, name);
    const target = { engine, name, connect: environment.ZKD_CONNECT };
    hasSucceeded = runUser
      ? await withRunFiles(runUser, target, (variables) => work({ ...environment, ...variables }))
      : await work(environment);
    return result;
  } finally {
    await finishRun({ ...request, logs }, { owner, isCreated: result !== undefined, hasSucceeded }, context);
  }
}

interface RunOutcome {
  /** The process that owns the ensemble, in the form of its label. */
  readonly owner: string;
  readonly isCreated: boolean;
  readonly hasSucceeded: boolean;
}

/** Exports the logs of a failed run, and removes the ensemble. Also runs after an interruption. */
async function finishRun(
  { name, logs, keepOnFailure }: UpRequest & { readonly logs: string | undefined },
  { owner, isCreated, hasSucceeded }: RunOutcome,
  context: ActionContext,
): Promise<void> {
  if (!isCreated && (await findOwner(name, context)) !== owner) return;
  const cleanupContext = { ...context, signal: new AbortController().signal };
  if (!hasSucceeded && logs !== undefined) await tryExportLogs(name, logs, cleanupContext);
  if (!hasSucceeded && keepOnFailure)
    context.observer.warn(`Ensemble "${name}" is kept; the next "zkd cluster run" that runs a command will remove it`);
  else await tryRemoveEnsemble(name, cleanupContext);
}

async function tryExportLogs(name: string, directory: string, context: ActionContext): Promise<void> {
  try {
    const services = await findDependents(name, context.engine);
    const { dir } = await exportEnsemble({ name, directory, members: [], services }, context);
    const trace = cmd`zkd cluster trace --from-dir ${dir}`;
    context.observer.warn(advice`The run failed; the logs are in ${dir}\nTo see the elections: ${trace}`);
  } catch (error) {
    context.observer.warn(`The logs could not be exported: ${messageOf(error)}`);
  }
}

/**
 * Removes the ensemble with its services. A failure causes only a warning, because zkd must exit with the code of the
 * user's command. The next run tries the removal again.
 */
async function tryRemoveEnsemble(name: string, context: ActionContext): Promise<void> {
  try {
    const findServices = (): Promise<ContainerSummary[]> => findRemovableDependents(name, context.engine);
    const request = { name, services: true, volumes: true, force: true };
    const { services } = await takeDown(request, { ...context, findServices });
    await reportLeftVolumes(name, services?.keptVolumes ?? [], context).catch(
      ignoreError('The ensemble has been removed'),
    );
  } catch (error) {
    context.signal.throwIfAborted();
    context.observer.warn(`Ensemble "${name}" could not be removed: ${messageOf(error)}`);
  }
}

async function reportLeftVolumes(name: string, keptVolumes: readonly string[], context: ActionContext): Promise<void> {
  const volumes = await findLeftVolumes(name, keptVolumes, context.engine);
  if (volumes.length === 0) return;
  const removal = cmd`docker volume rm ${volumes}`;
  context.observer.warn(advice`Named volumes are kept, so the next run gets their data. To remove them: ${removal}`);
}

/** Returns the process that owns the ensemble, or undefined if there is none or the ensemble cannot be read. */
async function findOwner(name: string, { engine }: ActionContext): Promise<string | undefined> {
  const observed = await observe(engine, name).catch(ignoreError('An ensemble with an unknown owner is left alone'));
  if (!observed) return undefined;
  if (observed.record) return observed.record.owner;
  const resource = observed.networks[0] ?? observed.leftovers[0];
  return resource?.labels[LABEL.run];
}

/** Returns the names of the ensembles whose runs have ended without removing them. */
async function findAbandoned(currentProcess: ProcessOwner, context: ActionContext): Promise<string[]> {
  const { engine } = context;
  const labels = { [LABEL.run]: true } as const;
  // Containers need not be listed, because every member has volumes.
  const resources = await Promise.all([engine.listVolumes({ labels }), engine.listNetworks({ labels })]);
  const names = new Set(resources.flat().flatMap((resource) => resource.labels[LABEL.cluster] ?? []));
  const found = await Promise.all(
    Array.from(names, async (name) => {
      const owner = await findOwner(name, context);
      return owner !== undefined && (await isCertainlyDead(owner, currentProcess, engine)) ? [name] : [];
    }),
  );
  return found.flat();
}

/** Removes the ensembles of runs that have ended, and the files of their users. */
export async function removeAbandoned(names: readonly string[], context: ActionContext): Promise<void> {
  for (const name of names) context.observer.warn(`Removing ensemble "${name}", which an earlier run left behind`);
  await Promise.all(
    names.map(async (name) => {
      const { record } = await observe(context.engine, name);
      // The files may belong to another account.
      if (record?.security)
        await removeRunFiles(record.ensemble).catch(ignoreError('The files are harmless without the ensemble'));
      await tryRemoveEnsemble(name, context);
    }),
  );
}

/** Rejects an invalid request before abandoned ensembles are removed. Returns the image, which it pulls if needed. */
async function validateRun(
  request: UpRequest,
  abandoned: readonly string[],
  context: ActionContext,
): Promise<ImageChoice> {
  // The real run prints the warnings of the plan.
  const observer = { ...context.observer, warn: (): void => undefined };
  await previewRun({ ...request, dryRun: true }, abandoned, { ...context, observer });
  return findImage(request, context);
}

/** Plans the run. If it conflicts with an abandoned ensemble, validates a similar request without that conflict. */
async function previewRun(request: UpRequest, abandoned: readonly string[], context: ActionContext): Promise<UpResult> {
  const substitute = await avoidAbandoned(request, abandoned, context);
  const result = await bringUp(substitute, context);
  const removals = abandoned.map((name) => `remove ensemble "${name}", which an earlier run left behind`);
  const creation = substitute === request ? result.plan : [`create ensemble "${request.name}"`];
  return { ...result, plan: [...removals, ...creation] };
}

/** Returns the request without the name, ports and aliases that the abandoned ensembles are still using. */
async function avoidAbandoned(
  request: UpRequest,
  abandoned: readonly string[],
  { engine }: ActionContext,
): Promise<UpRequest> {
  const {
    clientPort,
    size = DEFAULT_SETTINGS.size,
    observers = DEFAULT_SETTINGS.observers,
    alias = [],
  } = request.explicitSettings;
  const isRequested = (port: number): boolean =>
    typeof clientPort === 'number' && port >= clientPort && port < clientPort + size + observers;
  let substitute = abandoned.includes(request.name) ? { ...request, name: generateRunName() } : request;
  for (const name of abandoned) {
    const { record } = await observe(engine, name);
    if (!record) continue;
    if (Object.values(record.ports).some(isRequested))
      substitute = { ...substitute, explicitSettings: { ...substitute.explicitSettings, clientPort: 'auto' } };
    if (record.settings.alias.some((usedAlias) => alias.includes(usedAlias)))
      substitute = { ...substitute, explicitSettings: { ...substitute.explicitSettings, alias: [] } };
  }
  return substitute;
}

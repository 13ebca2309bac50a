/**
 * Collects what the plan needs besides the observed state: the image, the ports and, for a rolling restart, the
 * members' health.
 */
import { randomBytes } from 'node:crypto';
import { placementOf } from '../placement/placement-of.js';
import { imageVersion } from '../model/image-version.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import { activePartition } from '../observe/faults.js';
import { resolveImage, findImage } from './image.js';
import { needsHealth, planEnsemble, type Plan, type PlanRequest } from '../plan/plan.js';
import type { EnsembleRecord } from '../model/record.js';
import { checkSettings } from '../model/check-settings.js';
import { findCustomSettingWarnings } from '../model/custom-settings.js';
import { DEFAULT_SETTINGS, mergeSettings, SETTINGS } from '../model/settings.js';
import { findSettingWarning } from '../model/server-settings.js';
import type { UpRequest } from '../plan/up-request.js';
import { refuseUnreachableCreation } from '../plan/reachability-guards.js';
import { checkClientAddresses } from './client-addresses.js';
import { predictHealthAfterFault, readClusterHealth } from './cluster-health.js';
import { checkHostFiles } from './host-files.js';
import { checkImageChange } from './image-change.js';
import { concealExplicitSettings } from './private-values.js';
import { gatherSecurity } from './security.js';
import type { EarlierChoices, UpContext } from './up-context.js';
import type { ActionContext } from '../../action-context.js';
import { findHeapWarnings } from '../member/container-spec.js';

/**
 * Makes the plan for the current members; new members join in a later stage. If some members have to be replaced,
 * checks their health first.
 */
export async function gatherMembers(
  originalRequest: UpRequest,
  observed: ObservedEnsemble,
  context: UpContext,
  earlier: EarlierChoices = {},
): Promise<Plan> {
  for (const warning of findCustomSettingWarnings(originalRequest.explicitSettings)) context.observer.warn(warning);
  const { settings, privateValues } = await concealExplicitSettings(
    context.engine,
    originalRequest.explicitSettings,
    observed,
  );
  const concealed = { ...originalRequest, explicitSettings: settings };
  const request = observed.record && concealed.pull === 'always' ? withImage(concealed, observed.record) : concealed;
  const { size = 0, observers = 0, ...settingsWithoutSize } = request.explicitSettings;
  const current = observed.record?.settings;
  const isGrowing = current !== undefined && (size > current.size || observers > current.observers);
  const tls = await gatherSecurity(request, observed, context);
  const membersRequest = current ? { ...request, explicitSettings: settingsWithoutSize } : request;
  const baseInput = await gatherMembersInput(membersRequest, observed, context, earlier);
  const planInput = { tls, ...baseInput, isGrowing, privateValues };
  const imageId = planInput.creation.image.id;
  await warnAboutSettings(planInput, observed, context);
  const roll = needsHealth(planInput, observed) ? await readHealth(request, observed, context) : undefined;
  const upgrade = await checkImageChange(request, { imageId, view: roll?.view }, observed, context);
  const plan = planEnsemble({ ...planInput, ...(roll && { health: roll.health, upgrade }) }, observed);
  await checkClientAddresses(request, { record: plan.record, view: roll?.view }, observed, context);
  // A dry run has no image if it would have to pull one.
  if (plan.operations.length > 0 && imageId !== '') await checkHostFiles(context.engine, plan.record, observed);
  return plan;
}

function readHealth(
  { timeoutMs }: UpRequest,
  observed: ObservedEnsemble,
  { engine, probe, signal, observer }: ActionContext,
): ReturnType<typeof readClusterHealth> {
  const read = activePartition(observed) ? predictHealthAfterFault : readClusterHealth;
  return read(engine, observed, { timeoutMs, signal, probe, observer });
}

/**
 * Warns about requested zoo.cfg settings that this version of ZooKeeper does not support. If the image changes, also
 * warns about the stored ones.
 */
async function warnAboutSettings(
  { explicitSettings, creation }: PlanRequest,
  { record }: ObservedEnsemble,
  { engine, observer }: ActionContext,
): Promise<void> {
  const heapBytes = explicitSettings.heapBytes ?? record?.settings.heapBytes ?? SETTINGS.heapBytes.default;
  for (const warning of findHeapWarnings(explicitSettings.javaOptions ?? '', heapBytes)) observer.warn(warning);
  const stored = record?.image.id === creation.image.id ? {} : record?.settings.set;
  const settings = Object.entries({ ...stored, ...explicitSettings.set });
  const keys = settings.flatMap(([key, value]) => (value === '' ? [] : [key]));
  if (keys.length === 0) return;
  const version = imageVersion(await engine.findImage(creation.image.id || creation.image.used));
  for (const key of keys) {
    const warning = findSettingWarning(key, version);
    if (warning !== undefined) observer.warn(warning);
  }
}

/** Defaults the image to the name that the ensemble was created with, so that `--pull always` pulls that name. */
const withImage = (request: UpRequest, { image }: EnsembleRecord): UpRequest => ({
  ...request,
  explicitSettings: { image: image.wanted, ...request.explicitSettings },
});

/** Collects the plan's input. Chooses an image and ports only for a new ensemble, or if they are to be changed. */
async function gatherMembersInput(
  request: UpRequest,
  observed: ObservedEnsemble,
  context: ActionContext,
  { image: plannedImage, refusedPorts }: EarlierChoices,
): Promise<PlanRequest> {
  const { engine, observer } = context;
  const { name, mode, acceptDataLoss, preferredPort } = request;
  const { record, ownContainer, externalNetwork } = observed;
  const placement = placementOf(engine, record?.settings ?? request.explicitSettings);
  const explicitSettings = placement.settings(request.explicitSettings);
  const base = { name, mode, explicitSettings, acceptDataLoss };
  if (externalNetwork) placement.checkNetwork?.(externalNetwork);
  if (record) {
    const ports = await placement.portsAfter(observed, record, explicitSettings, refusedPorts);
    const image = plannedImage ?? (await placement.image(await resolveImage(record, observed, context, request)));
    return { ...base, creation: { ensemble: record.ensemble, ports, image } };
  }
  const settings = mergeSettings(DEFAULT_SETTINGS, explicitSettings);
  checkSettings(settings);
  const reachabilityWarnings = refuseUnreachableCreation(request, settings, {
    endpoint: engine.endpoint,
    ownContainer,
  });
  for (const warning of reachabilityWarnings) observer.warn(warning);
  // Check ports first, so that a port conflict is reported before a long pull.
  const { questions, warnings, ...locations } = await placement.placeNew(
    { name, settings, explicitSettings: request.explicitSettings, preferredPort },
    refusedPorts,
  );
  const image = await placement.image(plannedImage ?? (await findImage(request, context)));
  for (const warning of warnings) observer.warn(warning);
  const { owner, project } = request;
  return {
    ...base,
    creation: { ensemble: randomBytes(8).toString('hex'), image, ...locations, owner, project },
    creationQuestions: questions,
  };
}

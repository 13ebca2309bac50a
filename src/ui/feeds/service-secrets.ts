/** Keeps the states of instances and delivered files true if they depend on secrets. */
import { addressOf, noteOfRow, stateOf } from '../../cli/render/services/registration.js';
import type { RegistryListing } from '../../cli/shared/registry-listing.js';
import type { LookupContext } from '../../servers/sessions/index.js';
import { readDeliveryStatus } from '../../services/configuration/index.js';
import {
  listRegistrations,
  type ContainerRow,
  type EngineView,
  type RegistryQuery,
} from '../../services/registry/index.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import type { UiContext } from '../context.js';
import { isHidden, readAndRedact } from '../secret-filter.js';

type DeliveryStatus = Awaited<ReturnType<typeof readDeliveryStatus>>;

/** A hidden record reads as empty, which must not be reported as a damaged one. */
const isHiddenRecord = async (row: ContainerRow, session: ZooKeeperSession, context: UiContext): Promise<boolean> =>
  row.path !== null && row.problem !== null && isHidden(session, row.path, context);

/** Reads the records. A hidden one counts as denied, so that its container is not reported as unregistered. */
export async function readVisibleListing(
  { session, warn }: LookupContext,
  query: RegistryQuery,
  view: Promise<EngineView | undefined>,
  context: UiContext,
): Promise<RegistryListing> {
  const { registrations, denied, warnings } = await listRegistrations(session, query, view);
  for (const warning of warnings) warn(warning);
  for (const path of denied) warn(`No permission to read "${path}"`);
  const areHidden = await Promise.all(registrations.map((row) => isHiddenRecord(row, session, context)));
  const hiddenPaths = registrations.filter((_, index) => areHidden[index]).map(({ path }) => path);
  return { registrations, denied: [...denied, ...hiddenPaths], view: await view };
}

/** Adds the cells of `containers ls`. */
export async function withCells(row: ContainerRow, session: ZooKeeperSession, context: UiContext) {
  const cells = { ...row, endpoint: addressOf(row), state: stateOf(row), note: noteOfRow(row) };
  return (await isHiddenRecord(row, session, context)) ? { ...cells, problem: null, note: 'hidden' } : cells;
}

/** Removes the hashes, from which a short secret could be guessed, and the errors of templates, which may quote one. */
function redactDeliveries(status: DeliveryStatus): DeliveryStatus {
  const targets = status.targets.map((target) => ({
    ...target,
    wanted: null,
    applied: null,
    by: null,
    problem: target.wanted === null ? 'the file cannot be rendered' : target.problem,
  }));
  return { ...status, targets };
}

/** Reads the status of the delivered files. To know whether a file is current, its secrets have to be read. */
export function readDeliveries(
  session: ZooKeeperSession,
  localEngine: Parameters<typeof readDeliveryStatus>[1],
  context: Pick<UiContext, 'showsSecrets'> & { readonly signal: AbortSignal },
): Promise<DeliveryStatus> {
  const read = (revealing: ZooKeeperSession) => readDeliveryStatus(revealing, localEngine, context.signal);
  return readAndRedact(session, context, read, redactDeliveries);
}

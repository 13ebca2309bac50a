/** `containers ls --all`: adds the containers without a record to the registrations. */
import type { ContainerDetails, Engine } from '../../../engine/index.js';
import { compare } from '../../../runtime/compare.js';
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import { describeFromEngine, type EngineView, type Registration } from '../records/join-containers.js';
import { servicesOf, type LabelRules } from '../records/labels.js';
import {
  inspectUnregistered,
  mayBelongTo,
  toExplanation,
  type Explanation,
  type Listing,
  type Unregistered,
  type UnregisteredQuery,
} from './unregistered.js';

type RecordField = 'id' | 'path' | 'format' | 'registeredAt';

/** A container without a record. It has the fields of a registration, and those that only a record has are null. */
interface UnregisteredRow extends Omit<Registration, RecordField>, Readonly<Record<RecordField, null>> {
  readonly cause: string;
}

export type ContainerRow = Registration | UnregisteredRow;

interface FullListing extends Explanation {
  /** Sorted by service. The records of a service come first. */
  readonly rows: readonly ContainerRow[];
  /** The unregistered containers that get no row, because they belong to another root. */
  readonly elsewhere: readonly Unregistered[];
}

export async function listAllContainers(
  session: ZooKeeperSession,
  engine: Engine,
  listing: Listing,
  query: UnregisteredQuery,
): Promise<FullListing> {
  const inspection = await inspectUnregistered(session, engine, listing, { ...query, isThorough: true });
  const { rules } = inspection.agentView;
  const rows: ContainerRow[] = [...listing.registrations];
  const elsewhere: Unregistered[] = [];
  for (const { container, entry } of inspection.findings) {
    if (mayBelongTo(container, { ...query, ...rules })) rows.push(toRow(container, entry, rules, listing.view));
    else elsewhere.push(entry);
  }
  rows.sort((a, b) => compare(a.service, b.service));
  return { ...toExplanation(inspection), rows, elsewhere };
}

function toRow(
  container: ContainerDetails,
  { service, cause }: Unregistered,
  rules: LabelRules,
  view: EngineView,
): UnregisteredRow {
  // A stopped container has only its declared ports, and a port does not have to be published to have tags.
  const declared = { ...container, exposedPorts: container.declaredPorts };
  const { services } = servicesOf(declared, { ...rules, advertise: 'network' });
  const { tags = [], metadata = {}, weight = 1 } = services.find((desired) => desired.service === service) ?? {};
  return {
    service: service ?? '',
    id: null,
    name: container.name,
    address: null,
    port: null,
    path: null,
    format: null,
    session: null,
    registeredAt: null,
    tags,
    metadata,
    weight,
    usable: false,
    drained: false,
    container: describeFromEngine(container, view.engine),
    stale: false,
    problem: null,
    cause,
  };
}

/** Plans the steps that keep the markers of secret records up to date. Pure. */
import { isUnmaskedAcl, isWorldReadable, type AclEntry, type TransactionStep } from '../../../zookeeper/index.js';
import { findDeniedScopes } from './denied-types.js';
import { isBelow } from './keys.js';
import type { KeyTree } from './tree.js';
import type { RecordDraft } from './type-drafts.js';
import { formatMarker, markerPath, NEXT_ZXID, type RecordMarker, type TypeRecords } from './type-records.js';
import type { TypeUpdate } from './type-updates.js';

export const READ_ONLY_ACL: readonly AclEntry[] = [{ scheme: 'world', id: 'anyone', permissions: ['read'] }];

interface MarkersRequest {
  readonly tree: KeyTree;
  readonly records: TypeRecords;
  /** The drafts, by the names of their records. */
  readonly drafts: ReadonlyMap<string, RecordDraft>;
  readonly written: readonly TypeUpdate[];
  readonly origin: string;
  readonly stateAcl: readonly AclEntry[];
  /** Whether empty records are deleted. */
  readonly mayDelete: boolean;
}

/** Returns the ACL for a new marker; undefined if the session cannot copy that of the state. */
function markerAclOf(stateAcl: readonly AclEntry[]): readonly AclEntry[] | undefined {
  if (!isUnmaskedAcl(stateAcl)) return undefined;
  return isWorldReadable(stateAcl) ? stateAcl : [...stateAcl, ...READ_ONLY_ACL];
}

export function planMarkerSteps({
  tree,
  records,
  drafts,
  written,
  origin,
  stateAcl,
  mayDelete,
}: MarkersRequest): TransactionStep[] {
  const steps: TransactionStep[] = [];
  const update = (name: string, { version, ...marker }: RecordMarker): void => {
    steps.push({ kind: 'set', path: markerPath(tree.root, name), data: formatMarker(marker, origin), version });
  };
  const acl = markerAclOf(stateAcl);
  for (const [name, { source, hasAdditions, hasCollections, isEmptied }] of drafts) {
    const current = { zxid: NEXT_ZXID, isReplaced: false, hasCollections };
    const path = markerPath(tree.root, name);
    const marker = records.markers.get(name);
    if (acl && !source.record && !isWorldReadable(source.acl))
      steps.push({ kind: 'create', path, data: formatMarker(current, origin), acl });
    if (!marker) continue;
    if (hasAdditions) update(name, { ...marker, ...current });
    else if (isEmptied && mayDelete) steps.push({ kind: 'delete', path, version: marker.version });
    else if (isEmptied) update(name, { ...marker, isReplaced: true, hasCollections });
    else if (hasCollections !== marker.hasCollections) update(name, { ...marker, hasCollections });
  }
  for (const [name, scope] of findDeniedScopes(records, tree)) {
    const marker = records.markers.get(name);
    const hasNewTypes = written.some(({ key, before, after }) => before === undefined && after && isBelow(scope, key));
    if (marker && !marker.isReplaced && hasNewTypes) update(name, { ...marker, isReplaced: true });
  }
  if (mayDelete) for (const path of records.orphanedMarkers) steps.push({ kind: 'delete', path });
  return steps;
}

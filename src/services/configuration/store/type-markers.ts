/** Plans the steps that keep the markers of secret records up to date. Pure. */
import { isWorldReadable, OPEN_ACL, type TransactionStep } from '../../../zookeeper/index.js';
import { findDeniedScopes } from './denied-types.js';
import { isBelow } from './keys.js';
import type { KeyTree } from './tree.js';
import type { RecordDraft } from './type-drafts.js';
import { formatMarker, markerPath, NEXT_ZXID, type RecordMarker, type TypeRecords } from './type-records.js';
import type { TypeUpdate } from './type-updates.js';

interface MarkersRequest {
  readonly tree: KeyTree;
  readonly records: TypeRecords;
  /** The drafts, by the names of their records. */
  readonly drafts: ReadonlyMap<string, RecordDraft>;
  readonly written: readonly TypeUpdate[];
  readonly origin: string;
  /** Whether empty records are deleted. */
  readonly mayDelete: boolean;
}

export function planMarkerSteps({
  tree,
  records,
  drafts,
  written,
  origin,
  mayDelete,
}: MarkersRequest): TransactionStep[] {
  const steps: TransactionStep[] = [];
  const update = (name: string, { version, ...marker }: RecordMarker): void => {
    steps.push({ kind: 'set', path: markerPath(tree.root, name), data: formatMarker(marker, origin), version });
  };
  const current = { zxid: NEXT_ZXID, isReplaced: false };
  for (const [name, { source, hasAdditions, isEmptied }] of drafts) {
    const path = markerPath(tree.root, name);
    const marker = records.markers.get(name);
    if (!source.record && !isWorldReadable(source.acl))
      steps.push({ kind: 'create', path, data: formatMarker(current, origin), acl: OPEN_ACL });
    if (!marker) continue;
    if (hasAdditions) update(name, { ...marker, ...current });
    else if (isEmptied && mayDelete) steps.push({ kind: 'delete', path, version: marker.version });
    else if (isEmptied) update(name, { ...marker, isReplaced: true });
  }
  for (const [name, scope] of findDeniedScopes(records, tree)) {
    const marker = records.markers.get(name);
    const hasNewTypes = written.some(({ key, before, after }) => before === undefined && after && isBelow(scope, key));
    if (marker && !marker.isReplaced && hasNewTypes) update(name, { ...marker, isReplaced: true });
  }
  return steps;
}

/**
 * Defines the file in each member's data volume that holds a copy of the ensemble's record (ADR 1). The file
 * contains the labels of the settings volume, including their format version. Pure.
 */
import type { Labels } from '../../engine/index.js';
import { LABEL } from './names.js';
import { settingsVolumeLabels, type EnsembleRecord } from './record.js';

export const RECORD_FILE = '/data/zkd-record';

export const formatRecordFile = (record: EnsembleRecord): string => `${JSON.stringify(settingsVolumeLabels(record))}\n`;

/** Returns the labels in the file; undefined if it is damaged, or was copied from another ensemble. */
export function parseRecordFile(text: string, { ensemble }: EnsembleRecord): Labels | undefined {
  try {
    const labels = JSON.parse(text) as Labels;
    return labels[LABEL.ensemble] === ensemble ? labels : undefined;
  } catch {
    return undefined;
  }
}

/**
 * The revision of a temporary settings volume, which exists while the record files are being written. Every real
 * revision is higher.
 */
export const PENDING_REVISION = 0;

export const pendingMarkLabels = (record: EnsembleRecord): Labels => ({
  ...settingsVolumeLabels(record),
  [LABEL.revision]: String(PENDING_REVISION),
});

export const revisionOf = ({ labels }: { readonly labels: Labels }): number => Number(labels[LABEL.revision] ?? '1');

/** Describes and reads the files that hold the secret values of an ensemble's settings (ADR 40). */
import type { Engine } from '../../engine/index.js';
import { hasReason, ZkdError } from '../../errors.js';
import { logIgnoredError } from '../../runtime/ignore-error.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import { LABEL } from '../model/names.js';
import { listReferences, parsePrivateFile, privateFilePath, type PrivateValues } from '../model/private-values.js';
import type { EnsembleRecord } from '../model/record.js';
import { volumesOf } from '../observe/files/stored-record.js';
import { withVolumeAccess, type MemberFolders } from '../observe/files/volume-access.js';

/** Returns the values of the record's references. Calls `readFile` for those that the record does not carry. */
export async function collectPrivateValues(
  { settings, privateValues }: EnsembleRecord,
  readFile: (id: string) => Promise<string | undefined>,
): Promise<PrivateValues> {
  const values = new Map<string, string>();
  for (const { id } of listReferences(settings)) {
    const value = privateValues?.get(id) ?? parsePrivateFile(await readFile(id));
    if (value !== undefined) values.set(id, value);
  }
  return values;
}

/** Reads a private file from the first of these containers that has it completely. */
export function readPrivateFile(
  engine: Engine,
  containers: readonly string[],
  id: string,
): Promise<string | undefined> {
  const members = containers.map((container) => ({ container, root: '' }));
  return readFromMembers(engine, members, id);
}

/** Adds the values that are only in volumes, as they are after `down`. That takes a temporary container. */
export async function addValuesFromVolumes(
  engine: Engine,
  record: EnsembleRecord,
  known: PrivateValues,
): Promise<PrivateValues> {
  if (listReferences(record.settings).every(({ id }) => known.has(id))) return known;
  const all = await engine.listVolumes({ labels: { [LABEL.ensemble]: record.ensemble } });
  const volumes = record.settings.ephemeral ? [] : volumesOf(record, all, ['conf']);
  if (volumes.length === 0) return known;
  const values = await withVolumeAccess(engine, record, volumes, (members) =>
    collectPrivateValues({ ...record, privateValues: known }, (id) => readFromMembers(engine, members, id)),
  );
  return values ?? known;
}

async function readFromMembers(
  engine: Engine,
  members: readonly MemberFolders[],
  id: string,
): Promise<string | undefined> {
  for (const { container, root } of members) {
    try {
      const text = (await engine.readFile(container, `${root}${privateFilePath(id)}`))?.toString('utf8');
      if (parsePrivateFile(text) !== undefined) return text;
    } catch (error) {
      if (!hasReason(error, 'no-such-container', 'on-another-host', 'not-running')) throw error;
      logIgnoredError('Another member may have the file', error);
    }
  }
  return undefined;
}

/** Throws `refused` if a value is missing, because a member must not start without one of its settings. */
export function requirePrivateValues({ cluster, settings }: EnsembleRecord, values: PrivateValues): void {
  const missing = listReferences(settings).flatMap(({ id, name }) => (values.has(id) ? [] : [name]));
  if (missing.length === 0) return;
  throw new ZkdError('refused', `No member of ensemble "${cluster}" has the secret values of ${missing.join(', ')}`, {
    suggestions: [advice`Add these settings with their values to: ${cmd`zkd cluster up ${cluster}`}`],
    details: { cluster, settings: missing },
  });
}

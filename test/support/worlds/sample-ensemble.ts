/** Complete sample values of an ensemble for tests of pure code. A test overrides only the fields that it is about. */
import { desiredMembers, type DesiredMember } from '../../../src/cluster/model/members.js';
import { consecutivePorts } from '../../../src/cluster/placement/port-choice.js';
import type { EnsembleRecord } from '../../../src/cluster/model/record.js';
import { DEFAULT_SETTINGS, type ExplicitSettings } from '../../../src/cluster/model/settings.js';

export const IMAGE_ID = 'sha256:0123';

/** Returns the record of ensemble `zk`, which by default has three voters with ports starting at 2181. */
export function sampleRecord(overrides: ExplicitSettings = {}, firstPort = 2181): EnsembleRecord {
  const settings = { ...DEFAULT_SETTINGS, ...overrides };
  return {
    cluster: 'zk',
    ensemble: 'c0ffee',
    settings,
    ports: consecutivePorts(firstPort, settings.size + settings.observers),
    image: { wanted: settings.image, used: settings.image, id: IMAGE_ID },
    revision: 1,
  };
}

export const sampleMembers = (record: EnsembleRecord): DesiredMember[] => desiredMembers(record);

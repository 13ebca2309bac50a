/** `inspect`: describes the settings of an ensemble, also as a file that `up --file` accepts. */
import type { Engine } from '../../engine/index.js';
import { zooCfgSettings } from '../member/zoo-cfg.js';
import { formatSpecFile } from '../model/format-spec-file.js';
import { firstPort } from '../model/members.js';
import { shownSettings, type EnsembleRecord } from '../model/record.js';
import type { Settings } from '../model/settings.js';
import { describeAddresses } from '../observe/addresses.js';
import { noSuchEnsemble, observe } from '../observe/observe.js';
import { findUnfinishedChanges, formatUnfinished } from '../health/status/unfinished.js';
import type { Suggestion } from '../../runtime/text/suggestion.js';

export interface ClusterSettings {
  readonly name: string;
  /** The connection string with the published ports. */
  readonly connect: string;
  /** The connection string for containers on the ensemble's network. */
  readonly internalConnect: string;
  readonly settings: Settings;
  /** The zoo.cfg entries for these settings, without the super user's digest and the members' addresses. */
  readonly zooCfg: Readonly<Record<string, string>>;
}

export interface Inspection {
  readonly document: ClusterSettings;
  /** The settings as YAML. Applying them to the same ensemble changes nothing. */
  readonly file: string;
  readonly warnings: readonly Suggestion[];
}

/** Returns the settings with the image and the port that zkd has chosen, and without secrets. */
export function effectiveSettings(record: EnsembleRecord): Settings {
  return { ...shownSettings(record), image: record.image.used, clientPort: firstPort(record) ?? 'auto' };
}

/** Reads the stored settings, even while the ensemble is down. Rejects with `not-found` if there are none. */
export async function inspectEnsemble(engine: Engine, name: string): Promise<Inspection> {
  const observed = await observe(engine, name);
  const { record } = observed;
  if (!record) throw noSuchEnsemble(name);
  const settings = effectiveSettings(record);
  const { connect, internalConnect } = describeAddresses(observed, engine.endpoint);
  const zooCfg = zooCfgSettings({ ...record, settings: shownSettings(record) });
  const document = { name, connect, internalConnect, settings, zooCfg };
  const { text, rejected } = await formatSpecFile(document);
  const warnings = [
    ...rejected.map((field) => `"${field}" is commented out, because a file cannot contain its value`),
    ...findUnfinishedChanges(observed).map(formatUnfinished),
    ...(record.security?.goal === 'both' ? [PLAIN_CLIENTS_WARNING] : []),
  ];
  return { document, file: `# connect: ${connect}\n${text}`, warnings };
}

const PLAIN_CLIENTS_WARNING =
  'The ensemble still accepts plain clients. To keep accepting them, use this file with --allow-plain';

/** Finds the settings that a restored ensemble has unless the user overrides them. */
import {
  concealOldSecrets,
  omitReferences,
  revealSecrets,
  SETTING_KEYS,
  SETTINGS,
  type ExplicitSettings,
  type RestoreTarget,
} from '../../cluster/index.js';
import { DEFAULT_IMAGE } from '../../engine/images/index.js';
import type { StepObserver } from '../../runtime/step-observer.js';
import { cmd } from '../../runtime/text/suggestion.js';
import type { EnsembleFacts, OpenedData } from '../data/index.js';
import type { NamedRequest } from './restore-request.js';

const JAVA_OPTIONS = '--java-options';

/** Returns the settings of the existing ensemble, or else those of the data. Warns about secrets that are missing. */
export async function findInheritedSettings(
  request: NamedRequest,
  { ensemble, backup, readPrivateValues }: OpenedData & { readonly ensemble: EnsembleFacts },
  target: RestoreTarget,
  observer: StepObserver,
): Promise<ExplicitSettings> {
  if (target.kept) return revealSecrets(target.kept, target.privateValues);
  const values = (await readPrivateValues?.()) ?? new Map<string, string>();
  const { settings, omitted } = omitReferences(revealSecrets(restorableSettingsOf(ensemble, request.name), values));
  const explicit = request.settings({});
  const missing = [...(backup?.omittedSettings ?? []), ...omitted].filter((name) => !isPassed(name, explicit));
  if (missing.length > 0) observer.warn(describeMissing(missing, settings), 'urgent');
  return settings;
}

function isPassed(name: string, { set = {}, javaOptions }: ExplicitSettings): boolean {
  if (name.startsWith(JAVA_OPTIONS)) return javaOptions !== undefined;
  return Object.keys(set).some((key) => name === String(cmd`--set ${key}`));
}

function describeMissing(names: readonly string[], { javaOptions }: ExplicitSettings): string {
  // The user's Java options replace all inherited ones, including the secrets that zkd 0.11.0 has stored as text.
  const replaced = names.some((name) => name.startsWith(JAVA_OPTIONS)) ? { javaOptions } : {};
  const { settings, omitted } = omitReferences(concealOldSecrets(replaced, '').settings);
  const message = `A backup contains no secrets. Pass these settings again, to this command or to "zkd cluster up": ${[...names, ...omitted].join(', ')}`;
  return settings.javaOptions ? `${message}. Also repeat the other Java options: ${settings.javaOptions}` : message;
}

/**
 * Returns the settings that a new ensemble takes from a backup. Settings that describe where the original ensemble ran
 * are left out, and so are unknown ones, which zkd cannot check.
 */
function restorableSettingsOf({ settings, cluster }: EnsembleFacts, name: string): ExplicitSettings {
  // The default image is omitted, because zkd can fall back to another image only if no image is set explicitly.
  const isDefaultImage = settings.image === DEFAULT_IMAGE;
  const keys = SETTING_KEYS.filter((key) => SETTINGS[key].isRestored && !(key === 'image' && isDefaultImage));
  const restored = Object.fromEntries(keys.map((key) => [key, settings[key]]));
  // Applications that connect to the original ensemble must not write to this one.
  if (name !== cluster) return { ...restored, clientPort: 'auto' };
  const { clientPort, alias } = settings;
  return { ...restored, ...(typeof clientPort === 'number' && { clientPort }), ...(alias.length > 0 && { alias }) };
}

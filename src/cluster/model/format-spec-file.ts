/** Writes the settings of an ensemble as the YAML file that `spec-file.ts` reads. */
import { hasCode } from '../../errors.js';
import { fileKeyOf, formatSetting, SETTING_KEYS, type Settings } from './settings.js';
import { parseSpecFile } from './spec-file.js';

interface EnsembleDescription {
  readonly name: string;
  readonly settings: Settings;
  /**
   * All settings of the members' zoo.cfg. Keys that are not in `settings.set` are written as comments, because adding
   * them to `set` would make `up` replace the members.
   */
  readonly zooCfg: Readonly<Record<string, string>>;
}

export interface FormattedSpec {
  readonly text: string;
  /**
   * The fields that are commented out, because their values are not allowed in a file. Flags allow more values than a
   * file does, such as `${NAME}`.
   */
  readonly rejected: readonly string[];
}

/** The settings that are omitted if they are not set, because a file does not accept `none` for them. */
const OMITTED_IF_NULL: readonly (keyof Settings)[] = ['network', 'subnet', 'spread'];

export async function formatSpecFile({ name, settings, zooCfg }: EnsembleDescription): Promise<FormattedSpec> {
  const { stringify } = await import('yaml');
  const rejected: string[] = [];
  const formatField = async (field: string, value: unknown, parent = ''): Promise<string> => {
    // `spec-file.ts` reads every value except null as text, so only the string "null" needs quotes.
    const line = stringify({ [field]: value }, { lineWidth: 0, schema: 'failsafe', customTags: ['null'] }).trimEnd();
    if (await isAccepted(parent === '' ? line : `${parent}:\n  ${line}`)) return line;
    rejected.push(field);
    return line.replaceAll(/^/gm, '# ');
  };

  const lines = [await formatField('name', name)];
  for (const key of SETTING_KEYS) {
    if (key === 'set' || (settings[key] === null && OMITTED_IF_NULL.includes(key))) continue;
    const line = await formatField(fileKeyOf(key), fileValueOf(key, settings));
    const isDefaultMemory = key === 'memoryBytes' && settings.memoryBytes === null;
    lines.push(isDefaultMemory ? `${line} # the limit is ${formatSetting(key, null)}` : line);
  }
  const entries = await Promise.all(Object.entries(settings.set).map(([key, value]) => formatField(key, value, 'set')));
  lines.push(entries.every((entry) => entry.startsWith('#')) ? 'set: {}' : 'set:');
  lines.push(...entries.map((entry) => `  ${entry}`));
  const others = Object.entries(zooCfg).filter(([key, value]) => settings.set[key] !== value);
  lines.push(
    '# When zkd starts a member, it also writes these settings into zoo.cfg:',
    ...others.map(([key, value]) => `#   ${key}=${value}`),
  );
  return { text: `${lines.join('\n')}\n`, rejected };
}

function fileValueOf(key: keyof Settings, settings: Settings): string {
  return settings[key] === null ? 'none' : formatSetting(key, settings[key]);
}

async function isAccepted(text: string): Promise<boolean> {
  try {
    await parseSpecFile(text, 'the settings');
    return true;
  } catch (error) {
    if (hasCode(error, 'usage')) return false;
    throw error;
  }
}

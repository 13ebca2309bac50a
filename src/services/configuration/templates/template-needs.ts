/** Determines what must be read for templates. */
import { templateText } from '../formats/bytes-as-text.js';
import { parseKey, partsOf, type Prefixes } from '../store/keys.js';
import { runWithinLimits, type TemplateLimits } from './template-limits.js';

export interface TemplateNeeds {
  /** The prefix of all needed keys. It is null if no keys are needed, and undefined if any key may be needed. */
  readonly prefix: Prefixes | null | undefined;
  readonly hasServices: boolean;
}

const KEY_HELPERS = ['get', 'has', 'ls', 'tree'];

/** Returns the keys and services that the templates refer to. Rejects with `usage` for an invalid template. */
export async function findTemplateNeeds(
  templates: readonly (string | Uint8Array)[],
  limits?: TemplateLimits,
): Promise<TemplateNeeds> {
  const parse = (template: string | Uint8Array) =>
    runWithinLimits({ kind: 'uses', template: templateText(template) }, limits);
  const uses = (await Promise.all(templates.map(parse))).flat();
  const keys = uses.filter(({ name }) => KEY_HELPERS.includes(name)).map(({ first }) => first);
  return { prefix: commonFolder(keys), hasServices: uses.some(({ name }) => name === 'services') };
}

function commonFolder(keys: readonly (string | undefined)[]): string | null | undefined {
  if (keys.length === 0) return null;
  const [first = [], ...others] = keys.map(partsOfValidKey);
  let common = first;
  for (const parts of others) {
    const mismatchIndex = common.findIndex((part, index) => part !== parts[index]);
    if (mismatchIndex !== -1) common = common.slice(0, mismatchIndex);
  }
  return common.length === 0 ? undefined : parseKey(common.join('/'));
}

/** Returns the parts of a key, or none if it is invalid. Rendering reports an invalid key later, with its line. */
function partsOfValidKey(text: string | undefined): string[] {
  try {
    return text === undefined ? [] : partsOf(parseKey(text));
  } catch {
    return [];
  }
}

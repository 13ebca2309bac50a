/** Renders templates within the limits of `template-limits.ts`. */
import { bytesOf, templateText } from '../formats/bytes-as-text.js';
import type { Sources } from './template-data.js';
import { runWithinLimits, type TemplateLimits } from './template-limits.js';

/**
 * Renders a template and preserves every byte of the template and the values. Rejects with `not-found` if a key, a
 * service or a variable is missing, with `denied` if a key is not readable, and with `usage` for an invalid template.
 * The message contains the line. An abort stops the rendering at once.
 */
export async function renderTemplate(
  template: string | Uint8Array,
  sources: Sources,
  limits?: TemplateLimits,
): Promise<Buffer> {
  // `process.env` itself cannot be passed to another thread.
  const copied = { ...sources, env: { ...sources.env } };
  return bytesOf(await runWithinLimits({ kind: 'render', template: templateText(template), sources: copied }, limits));
}

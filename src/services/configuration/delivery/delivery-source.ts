/**
 * The source of a delivered file: a template, or the keys below a prefix in a format. Rendering a source uses only data
 * from ZooKeeper, so every machine creates the same content.
 */
import { createHash } from 'node:crypto';
import { templateText } from '../formats/bytes-as-text.js';
import { formatKeys, type KeyFormat } from '../formats/key-formats.js';
import { renderTemplate } from '../templates/render-template.js';
import type { SourcesRequest } from '../templates/sources.js';
import type { Sources } from '../templates/template-data.js';
import type { Prefixes } from '../store/keys.js';

export type DeliverySource =
  /** The template's bytes as text, converted by `textOf`. */
  | { readonly kind: 'template'; readonly template: string }
  | { readonly kind: 'keys'; readonly prefix: Prefixes; readonly format: KeyFormat };

export const templateSource = (template: Uint8Array): DeliverySource => ({
  kind: 'template',
  template: templateText(template),
});

/** Returns the source for keys. A single prefix is stored as text, which all releases can read. */
export function keysSource(prefixes: readonly string[], format: KeyFormat): DeliverySource {
  const [first = ''] = prefixes;
  return { kind: 'keys', prefix: prefixes.length > 1 ? prefixes : first, format };
}

export const formatOf = (source: DeliverySource): KeyFormat | 'template' =>
  source.kind === 'keys' ? source.format : 'template';

/** The znodes from which a source is read. */
export interface SourceRoots {
  /** Root of the configuration. */
  readonly root: string;
  /** The znode whose children are the services. */
  readonly registry: string;
}

export interface RenderedContent {
  readonly bytes: Buffer;
  /** A short hash of the bytes. */
  readonly version: string;
}

/**
 * Returns the request for the data that is needed to render a source. The request has no environment variables, because
 * they differ between machines.
 */
export function sourcesRequestOf(source: DeliverySource, { root, registry }: SourceRoots): SourcesRequest {
  if (source.kind === 'keys') return { templates: [], prefix: source.prefix, root, registry, env: {} };
  return { templates: [source.template], root, registry, env: {} };
}

/** Renders the file of a source. Rejects like `renderTemplate` and `formatKeys`. */
export async function renderContent(
  source: DeliverySource,
  sources: Sources,
  signal?: AbortSignal,
): Promise<RenderedContent> {
  const bytes =
    source.kind === 'template'
      ? await renderTemplate(source.template, sources, { signal })
      : await formatKeys(sources.configuration, source);
  return { bytes, version: versionOf(bytes) };
}

export const versionOf = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex').slice(0, 12);

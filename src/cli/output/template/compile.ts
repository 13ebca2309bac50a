/** Turns the template of a command line into a function that formats the command's JSON document. Pure. */
import { ZkdError } from '../../../errors.js';
import type { TableLayout } from '../../terminal/table.js';
import { LIST_OF_CHANGE } from './commands.js';
import { findDot, resolvePath } from './fields.js';
import { USE_JQ } from './flag.js';
import type { Fields } from './nearest-fields.js';
import { templateParts } from './render.js';
import { findRequiredFlags, readRows } from './rows.js';
import { parseTemplate, type Template } from './syntax.js';

interface TemplateCall {
  /** The name of the command, such as `containers ls`. */
  readonly command: string;
  readonly isChanging: boolean;
  readonly isStream: boolean;
}

export interface CompiledTemplate {
  /** The top-level fields that the template uses. */
  readonly fields: readonly string[];
  /** The boolean flags that the command needs to provide the template's fields. */
  readonly requiredFlags: readonly string[];
  /** Yields the output in chunks of lines. `rows` replace those of the document. */
  readonly render: (document: object, layout: TableLayout, rows?: readonly unknown[]) => Iterable<readonly string[]>;
}

/** Throws `usage` if the template is invalid, or if this call of the command cannot have one. */
export function compileTemplate(text: string, call: TemplateCall): CompiledTemplate {
  const { command } = call;
  if (call.isChanging && !(command in LIST_OF_CHANGE))
    throw new ZkdError('usage', 'A template cannot be used in a command that makes changes', { suggestions: [USE_JQ] });
  if (call.isStream)
    throw new ZkdError('usage', 'A template cannot be used in a command that keeps running', { suggestions: [USE_JQ] });
  const dot = findDot(command);
  const template = readTemplate(text, dot.fields);
  const fields = template.parts.flatMap((part) => (typeof part === 'string' ? [] : part.path.slice(0, 1)));
  return {
    fields,
    requiredFlags: findRequiredFlags(command, fields),
    render: (document, layout, rows) => templateParts(template, rows ?? readRows(command, dot, document), layout),
  };
}

/** Parses a template and checks its fields. */
function readTemplate(text: string, fields: Fields): Template {
  const { isTable, parts } = parseTemplate(text);
  const resolved = parts.map((part) =>
    typeof part === 'string' ? part : { ...part, path: resolvePath(part.path, fields) },
  );
  return { isTable, parts: resolved };
}

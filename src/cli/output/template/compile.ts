/** Turns the template of a command line into a function that formats the command's JSON document. Pure. */
import { ZkdError } from '../../../errors.js';
import type { Suggestion } from '../../../runtime/text/suggestion.js';
import { suggestJq, USE_JQ } from '../../hints/template.js';
import type { Style } from '../../terminal/style.js';
import { LIST_OF_CHANGE } from './commands.js';
import { findDot, resolvePath, type Fields } from './fields.js';
import { templateParts } from './render.js';
import { findJqFilter, findRequiredFlags, readRows } from './rows.js';
import { parseTemplate, type Template } from './syntax.js';

interface TemplateCall {
  /** The name of the command, such as `containers ls`. */
  readonly command: string;
  readonly argv: readonly string[];
  readonly isChanging: boolean;
  readonly isStream: boolean;
}

export interface CompiledTemplate {
  /** The boolean flags that the command needs to provide the template's fields. */
  readonly requiredFlags: readonly string[];
  /** Yields the output in chunks of lines. `rows` replace those of the document. */
  readonly render: (document: object, style: Style, rows?: readonly unknown[]) => Iterable<readonly string[]>;
}

/** Throws `usage` if the template is invalid, or if this call of the command cannot have one. */
export function compileTemplate(text: string, call: TemplateCall): CompiledTemplate {
  const { command, argv } = call;
  if (call.isChanging && !(command in LIST_OF_CHANGE))
    throw new ZkdError('usage', 'A template cannot be used in a command that makes changes', { suggestions: [USE_JQ] });
  const dot = findDot(command);
  const jq = suggestJq(command, argv, findJqFilter(command, dot));
  if (call.isStream)
    throw new ZkdError('usage', 'A template cannot be used in a command that keeps running', { suggestions: [jq] });
  const template = readTemplate(text, dot.fields, jq);
  const fields = template.parts.flatMap((part) => (typeof part === 'string' ? [] : part.path.slice(0, 1)));
  return {
    requiredFlags: findRequiredFlags(command, fields),
    render: (document, style, rows) => templateParts(template, rows ?? readRows(command, dot, document), style),
  };
}

/** Parses a template and checks its fields. An error that has no better suggestion gets the one for jq. */
function readTemplate(text: string, fields: Fields, jq: Suggestion): Template {
  try {
    const { isTable, parts } = parseTemplate(text);
    const resolved = parts.map((part) =>
      typeof part === 'string' ? part : { ...part, path: resolvePath(part.path, fields) },
    );
    return { isTable, parts: resolved };
  } catch (error) {
    if (!(error instanceof ZkdError) || error.suggestions.length > 0) throw error;
    throw error.with({ suggestions: [jq] });
  }
}

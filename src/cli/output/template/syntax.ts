/** Parses the supported part of docker's templates: fields, `json`, `\t`, `\n` and the prefix `table`. Pure. */
import { ZkdError } from '../../../errors.js';
import { USE_JQ } from './flag.js';

/** `{{.a.b}}` or `{{json .a.b}}`. The path of the dot itself is empty. */
export interface Action {
  readonly path: readonly string[];
  readonly isJson: boolean;
}

export interface Template {
  readonly isTable: boolean;
  /** The literal texts and the actions, in their order. */
  readonly parts: readonly (string | Action)[];
}

const TABLE_PREFIX = /^table(?: +|(?=\{\{))/;
/** Matches an action, also one that is not closed. */
const ACTION = /(\{\{.*?(?:\}\}|$))/s;
const SUPPORTED_ACTION = /^\{\{\s*(?<json>json\s+)?(?<path>\.|(?:\.[\p{L}\p{N}_-]+)+)\s*\}\}$/u;

/** Throws `usage` for an action that is not supported. */
export function parseTemplate(text: string): Template {
  const pieces = text.replace(TABLE_PREFIX, '').split(ACTION);
  const parts = pieces.map((piece) => (piece.startsWith('{{') ? parseAction(piece) : parseLiteral(piece)));
  return { isTable: TABLE_PREFIX.test(text), parts };
}

const parseLiteral = (text: string): string => text.replaceAll('\\t', '\t').replaceAll('\\n', '\n');

function parseAction(text: string): Action {
  if (!text.endsWith('}}')) throw new ZkdError('usage', `The template has no "}}" after "${text}"`);
  const { json, path } = SUPPORTED_ACTION.exec(text)?.groups ?? {};
  if (path === undefined)
    throw new ZkdError('usage', `"${text}" is not supported: a template can have only {{.FIELD}} and {{json .FIELD}}`, {
      suggestions: [USE_JQ],
    });
  return { path: path.split('.').filter(Boolean), isJson: json !== undefined };
}

/** Selects the commands whose `--format` takes a template. Pure. */
import type { Scope } from '../../hints/table/scope.js';

/** The reading commands that print one document. A list needs no entry, because its `--output` identifies it. */
const DOCUMENT_COMMANDS: readonly string[] = [
  'cluster backup inspect',
  'cluster env',
  'cluster helper-pod',
  'cluster inspect',
  'cluster query',
  'cluster status',
  'cluster wait',
  'compose status',
  'config export',
  'config get',
  'containers diff',
  'containers inspect',
  'containers wait',
  'doctor',
  'leader inspect',
  'lock graph',
  'lock inspect',
  'lock wait',
  'session inspect',
  'znode acl get',
  'znode diff',
  'znode get',
  'znode stat',
  'znode tree',
  'znode wait',
];

const LISTS_WITHOUT_OUTPUT: readonly string[] = ['containers resolve'];

/** The commands that change one item, each with the list whose fields that item has. */
export const LIST_OF_CHANGE: Readonly<Record<string, string>> = { 'lb up': 'lb ls' };

/** Whether a template is applied to each row of the command's document. `--output` of a backup is its file. */
export const printsRows: Scope = ({ name, flags }) =>
  LISTS_WITHOUT_OUTPUT.includes(name) ||
  (flags.includes('output') && name !== 'cluster backup' && !DOCUMENT_COMMANDS.includes(name));

export const takesTemplate: Scope = (command) =>
  printsRows(command) || DOCUMENT_COMMANDS.includes(command.name) || command.name in LIST_OF_CHANGE;

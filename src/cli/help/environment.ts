/** The page that lists every variable. Pure. */
import { compare } from '../../runtime/compare.js';
import { formatList } from '../../runtime/text/plural.js';
import { TOPIC_VARIABLES } from '../input/topic-variables.js';
import type { Catalogue, CommandHelp, FlagHelp } from './catalogue.js';
import type { Page, Row } from './page.js';
import {
  COMMAND_VARIABLES,
  ENSEMBLE_VARIABLES,
  INTERNAL_VARIABLES,
  OTHER_PROGRAMS_VARIABLES,
  READ_VARIABLES,
  SETUP_VARIABLES,
} from './variables.js';

/** Up to this number of commands are named, even if no other command has their flag. */
const MAX_NAMED_COMMANDS = 6;

/** A flag of one command. */
interface FlagUse extends FlagHelp {
  readonly command: string;
}

const usesOf = ({ name, ownFlags, sharedFlags }: CommandHelp): FlagUse[] =>
  [...ownFlags, ...sharedFlags].map((flag) => ({ ...flag, command: name }));

const listCommands = (uses: readonly FlagUse[]): string => formatList(uses.map(({ command }) => command));

/** Says in which commands a variable sets a flag. `uses` are those of that flag in all commands. */
function describeScope(variable: string, uses: readonly FlagUse[]): string {
  const readers = uses.filter((use) => use.variable === variable);
  const others = uses.filter((use) => use.variable !== variable);
  if (readers.length <= Math.max(MAX_NAMED_COMMANDS, others.length)) return listCommands(readers);
  return others.length === 0
    ? 'every command that has it'
    : `every command that has it, except ${listCommands(others)}`;
}

function describeFlagVariable(variable: string, uses: readonly FlagUse[]): string {
  const flags = new Set(uses.filter((use) => use.variable === variable).map(({ name }) => name));
  const sentences = Array.from(flags, (flag) => {
    const usesOfFlag = uses.filter(({ name }) => name === flag);
    return `Sets --${flag} in ${describeScope(variable, usesOfFlag)}.`;
  });
  return sentences.join(' ');
}

function flagVariableRows({ commands }: Catalogue): Row[] {
  const uses = commands.filter(({ isHidden }) => !isHidden).flatMap(usesOf);
  const variables = new Set(uses.flatMap(({ variable }) => variable ?? []));
  const declared = Array.from(variables, (variable): Row => [variable, describeFlagVariable(variable, uses)]);
  const overriding = TOPIC_VARIABLES.map(({ name, overrides, topic }): Row => [
    name,
    `Overrides ${overrides} in the ${topic} commands.`,
  ]);
  return [...declared, ...overriding].sort(([a], [b]) => compare(a, b));
}

export function environmentPage(catalogue: Catalogue): Page {
  const flagRows = flagVariableRows(catalogue);
  const isShared = ([name]: Row): boolean => catalogue.sharedFlags.some(({ variable }) => variable === name);
  return [
    {
      text: 'A flag overrides its variable. A variable has one meaning in all commands. Apart from the target, no variable selects or widens what a command changes, and none confirms a change. Like its flag, a setting also applies when a command updates an ensemble or a balancer.',
    },
    {
      text: 'If a variable is named after a flag of the command, such as ZKD_RECURSIVE, and no command reads it, the command exits with 2 unless you pass that flag, or the variable turns off a switch that is off anyway. An empty variable counts as unset.',
    },
    { title: 'GENERAL', rows: READ_VARIABLES },
    { title: 'SHARED FLAGS', rows: flagRows.filter(isShared) },
    { title: 'OTHER PROGRAMS', rows: OTHER_PROGRAMS_VARIABLES },
    { title: 'SET FOR YOUR COMMANDS AND CONTAINERS', rows: COMMAND_VARIABLES },
    {
      title: 'SET FOR AN ENSEMBLE',
      text: '"zkd cluster env" prints these variables, and "zkd cluster run" sets them for your command.',
    },
    { rows: ENSEMBLE_VARIABLES },
    { title: 'OTHER FLAGS', rows: flagRows.filter((row) => !isShared(row)) },
    { title: 'SETUP AND TESTS IN A CLONE', rows: SETUP_VARIABLES },
    { title: 'INTERNAL', text: 'zkd sets these variables for itself. Do not set them or rely on them.' },
    { rows: INTERNAL_VARIABLES },
  ];
}

/** The help of one command. Pure. */
import type { ExitCodeName } from '../../exit-codes.js';
import { manualPage } from '../../runtime/manual.js';
import { formatCount } from '../../runtime/text/plural.js';
import { ADVANCED_GROUP } from '../flags/common/help-group.js';
import { commandsBelow, type Catalogue, type CommandHelp, type FlagHelp } from './catalogue.js';
import type { Block, Page, Row } from './page.js';
import { exitCodeRows, flagRows } from './rows.js';
import { TARGET_FLAGS } from '../flags/target/names.js';
import { findJsonFields } from './json-fields.js';

/** The exit codes of every command. */
const COMMON_EXIT_CODES: readonly ExitCodeName[] = [
  'ok',
  'failure',
  'usage',
  'engine-unavailable',
  'interrupted',
  'terminated',
];

/** The shared flags that the short help names, because they select the target. */
const NAMED_FLAGS = [...TARGET_FLAGS.toSorted(), 'to-cluster', 'to-connect'];

/** The commands whose JSON scripts read most often, so that the short help names its top-level fields. */
const SCRIPTED_COMMANDS = [
  'cluster up',
  'cluster status',
  'containers ls',
  'lock inspect',
  'leader inspect',
  'znode stat',
];

const namesOf = (flags: readonly FlagHelp[]): string => flags.map(({ name }) => `--${name}`).join(', ');
/** Returns the names for use in a sentence, with "and" before the last one. */
const listOf = (flags: readonly FlagHelp[]): string => namesOf(flags).replace(/, (?=\S+$)/, ' and ');

const isAdvanced = ({ group }: FlagHelp): boolean => group === ADVANCED_GROUP;
const isGlobal = ({ group }: FlagHelp): boolean => group === 'GLOBAL';

/** Returns the command's common flags, and the number of its advanced ones. */
function shortFlags({ ownFlags }: CommandHelp): Block[] {
  const common = ownFlags.filter((flag) => !isAdvanced(flag));
  const advancedCount = ownFlags.length - common.length;
  const note = `This command has ${formatCount(advancedCount, 'advanced flag')}, which --help-all lists.`;
  return [
    { title: 'FLAGS', rows: flagRows(common, { showsVariables: false }) },
    { title: 'ADVANCED FLAGS', text: advancedCount > 0 ? note : '' },
  ];
}

function allFlags({ ownFlags, sharedFlags }: CommandHelp): Block[] {
  const sections = {
    FLAGS: ownFlags.filter((flag) => !isAdvanced(flag)),
    'ADVANCED FLAGS': ownFlags.filter(isAdvanced),
    'CONNECTION FLAGS': sharedFlags.filter((flag) => !isGlobal(flag)),
    'GLOBAL FLAGS': sharedFlags.filter(isGlobal),
  };
  return Object.entries(sections).map(([title, flags]) => ({ title, rows: flagRows(flags, { showsVariables: true }) }));
}

/** Names the top-level fields without the marks of optional ones, which would need a legend. */
function shortJsonFields({ name }: CommandHelp): Block {
  const fields = SCRIPTED_COMMANDS.includes(name) ? findJsonFields(name)['.'] : undefined;
  return { title: 'JSON FIELDS', text: fields?.replaceAll('?', '') ?? '' };
}

function allJsonFields({ name }: CommandHelp): Block {
  const rows: Row[] = Object.entries(findJsonFields(name));
  const hasOptional = rows.some(([, fields]) => fields.includes('?'));
  if (hasOptional) rows.push(['?', 'The field is not in every document.']);
  return { title: 'JSON FIELDS', rows };
}

function learnMore({ sharedFlags, guide }: CommandHelp, showsAll: boolean): Block {
  const targetFlags = NAMED_FLAGS.flatMap((name) => sharedFlags.filter((flag) => flag.name === name));
  const lines = [];
  if (!showsAll) lines.push('Add --help-all to see all flags, variables, JSON fields and exit codes.');
  if (!showsAll && targetFlags.length > 0) lines.push(`"zkd help connection" explains ${listOf(targetFlags)}.`);
  if (guide !== undefined) lines.push(`Guide: ${manualPage(guide)}`);
  return { title: 'LEARN MORE', lines };
}

export function commandPage(command: CommandHelp, catalogue: Catalogue, options: { readonly showsAll: boolean }): Page {
  const { showsAll } = options;
  const isPossible = (name: ExitCodeName): boolean => COMMON_EXIT_CODES.includes(name) || command.exits.includes(name);
  const subcommands = commandsBelow(catalogue, command.name);
  return [
    { text: command.summary },
    ...command.paragraphs.map((text) => ({ text })),
    { title: 'USAGE', lines: [command.usage] },
    { title: 'ARGUMENTS', rows: command.args.map(({ label, summary }) => [label, summary]) },
    { title: 'COMMANDS', rows: subcommands.map(({ name, summary }) => [name, summary]) },
    { title: 'EXAMPLES', lines: command.examples.flatMap((example) => [`# ${example.description}`, example.command]) },
    ...(showsAll ? allFlags(command) : shortFlags(command)),
    showsAll ? allJsonFields(command) : shortJsonFields(command),
    { title: 'EXIT CODES', rows: showsAll ? exitCodeRows(isPossible) : [] },
    learnMore(command, showsAll),
  ];
}

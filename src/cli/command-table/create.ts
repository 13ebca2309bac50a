/** Derives the table in `commands.json` from oclif's manifest. `bin/lib/generate.js` writes it. Pure. */
import { ACCESS_FLAGS, OTHER_SIDE_FLAGS } from '../output/target-flags.js';
import { hasEnsembleArgument, ENGINE_FLAGS, TARGET_FLAGS } from '../flags/target/names.js';

/** The facts about a command that do not concern its target flags. */
export interface CommandRow {
  /** Whether the command makes changes. With a list of flags, it makes changes only if one of them is set. */
  readonly changes: boolean | readonly string[];
  /** The position of the argument that names an ensemble, if the command has one. */
  readonly namePosition?: number;
}

export interface TargetFlagNames {
  /** The target flags that the command accepts. */
  readonly flags: readonly string[];
  /** Those of them that take no value. */
  readonly switches: readonly string[];
}

/** The commands that have the same target flags, keyed by a name such as `znode acl get`. */
export interface CommandGroup extends TargetFlagNames {
  readonly commands: Readonly<Record<string, CommandRow | undefined>>;
}

/** A command as the manifest describes it. */
export interface ManifestCommand {
  readonly id: string;
  readonly args: Readonly<Record<string, unknown>>;
  readonly flags: Readonly<Record<string, { readonly type: string; readonly env?: string } | undefined>>;
  readonly changes?: boolean | readonly string[];
}

const CARRIED_FLAGS = [
  ...TARGET_FLAGS,
  'root',
  'registry',
  'super-user',
  ...ACCESS_FLAGS,
  ...OTHER_SIDE_FLAGS,
  ...ENGINE_FLAGS,
];

interface CommandTable {
  readonly groups: readonly CommandGroup[];
  /** The variables that set a flag of any command. */
  readonly variables: readonly string[];
}

export function createCommandTable(commands: readonly ManifestCommand[]): CommandTable {
  const groups = new Map<string, CommandGroup>();
  for (const command of commands) {
    const targetFlags = targetFlagsOf(command);
    const key = JSON.stringify(targetFlags);
    const name = command.id.replaceAll(':', ' ');
    const row: CommandRow = { changes: changesOf(command), namePosition: namePositionOf(command) };
    groups.set(key, { ...targetFlags, commands: { ...groups.get(key)?.commands, [name]: row } });
  }
  const variables = commands.flatMap(({ flags }) => Object.values(flags).flatMap((flag) => flag?.env ?? []));
  return { groups: [...groups.values()], variables: [...new Set(variables)].sort() };
}

function targetFlagsOf({ flags }: ManifestCommand): TargetFlagNames {
  const names = CARRIED_FLAGS.filter((name) => flags[name] !== undefined);
  return {
    flags: names,
    switches: names.filter((name) => flags[name]?.type === 'boolean'),
  };
}

/** A suggestion is not parsed, so a command always counts as a change if one of its arguments can make it one. */
function changesOf({ changes = false, args }: ManifestCommand): CommandRow['changes'] {
  if (typeof changes === 'boolean') return changes;
  return changes.some((name) => name in args) ? true : changes;
}

function namePositionOf({ id, args }: ManifestCommand): number | undefined {
  return hasEnsembleArgument(id) && 'name' in args ? Object.keys(args).indexOf('name') : undefined;
}

/** Loads the command classes from the sources, because the build may be stale. */
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Command } from '@oclif/core/command';
import type { Config } from '@oclif/core/config';

/** A command as its module exports it. */
export interface CommandClass {
  id: string;
  readonly summary?: string;
  readonly description?: string;
  readonly examples?: Command.Example[];
  readonly hidden?: boolean;
  readonly aliases?: readonly string[];
  readonly exits: readonly string[];
  readonly takesChild?: boolean;
  readonly enableJsonFlag: boolean;
  readonly args: Readonly<Record<string, unknown>>;
  readonly flags: Readonly<Record<string, FlagDefinition>>;
  readonly baseFlags: Readonly<Record<string, FlagDefinition>>;
  new (argv: string[], config: Config): { _run(): Promise<unknown> };
  run(argv: string[], config: Config): Promise<unknown>;
}

export interface FlagDefinition {
  readonly type: 'boolean' | 'option';
  readonly char?: string;
  readonly env?: string;
  readonly allowNo?: boolean;
  readonly multiple?: boolean;
  readonly options?: readonly string[];
  readonly helpValue?: string;
  readonly default?: unknown;
  readonly hidden?: boolean;
  readonly required?: boolean;
  readonly aliases?: readonly string[];
  readonly summary?: string;
}

const COMMANDS = fileURLToPath(new URL('../../src/commands/', import.meta.url));

/** Vitest sends each import of an absolute path to its main process, even if the module is loaded already. */
const loadedCommands = new Map<string, CommandClass>();

/** Loads one command by its id, e.g. `cluster:up`. */
export async function loadCommand(id: string): Promise<CommandClass> {
  const loaded = loadedCommands.get(id);
  if (loaded) return loaded;
  const module = (await import(`${join(COMMANDS, ...id.split(':'))}.ts`)) as { readonly default: CommandClass };
  // oclif sets the id when it finds a command by its path, which does not happen here.
  module.default.id = id;
  loadedCommands.set(id, module.default);
  return module.default;
}

/** Loads all commands by id. */
export async function loadCommands(): Promise<ReadonlyMap<string, CommandClass>> {
  const files = (await readdir(COMMANDS, { recursive: true })).filter((file) => file.endsWith('.ts'));
  const ids = files.map((file) => file.replace(/\.ts$/, '').replaceAll('/', ':')).sort();
  return new Map(await Promise.all(ids.map(async (id) => [id, await loadCommand(id)] as const)));
}

/** Returns the flags of a command, including the shared ones, but without `json`, which oclif adds. */
export const flagsOf = (command: CommandClass): Readonly<Record<string, FlagDefinition>> => ({
  ...command.baseFlags,
  ...command.flags,
});

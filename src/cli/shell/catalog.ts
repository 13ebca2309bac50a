/** The `znode` commands that the shell runs, as the manifest lists them. */
import type { Command } from '@oclif/core/command';
import type { Config } from '@oclif/core/config';
import type { ZkdCommand } from '../base/base-command.js';
import type { CommandContext } from '../command-context.js';
import { findCommand, findFlag, type Surface, type SurfaceCommand } from '../completion/line.js';

const TOPIC = 'znode:';

export type CommandClass = new (argv: string[], config: Config) => ZkdCommand<object>;

/** A command without its topic, and without the flags that only the shell itself takes. */
export interface CatalogEntry extends SurfaceCommand {
  readonly description: string;
  readonly args: Command.Loadable['args'];
}

export class Catalog implements Surface {
  readonly commands: readonly CatalogEntry[];
  readonly topics = [];
  readonly #config: Config;
  readonly #loadCommand: CommandContext['loadCommand'];
  readonly #classes = new Map<string, CommandClass>();

  constructor(config: Config, { loadCommand }: CommandContext, targetFlags: readonly string[]) {
    this.#config = config;
    this.#loadCommand = loadCommand;
    this.commands = config.commands
      .filter(({ id }) => id.startsWith(TOPIC) && id !== `${TOPIC}shell`)
      .map((command) => ({
        ...command,
        id: command.id.slice(TOPIC.length),
        description: command.description ?? '',
        flags: Object.fromEntries(Object.entries(command.flags).filter(([name]) => !targetFlags.includes(name))),
      }));
  }

  /** Returns the command that the first words name, and the remaining words. */
  find(words: readonly string[]): { readonly command: CatalogEntry; readonly rest: readonly string[] } | undefined {
    const found = findCommand(this, words.slice(0, 2));
    if (!found) return undefined;
    const nameLength = Math.min(words.length, 2) - found.rest.length;
    return { command: found.command as CatalogEntry, rest: words.slice(nameLength) };
  }

  /** Whether the next word is the value of this flag. */
  readonly takesValue = (words: readonly string[], word: string): boolean => {
    const command = this.find(words)?.command;
    const found = command && findFlag(command, word);
    return found?.flag?.type === 'option' && found.value === undefined;
  };

  async load({ id }: CatalogEntry): Promise<CommandClass> {
    const known = this.#classes.get(id);
    if (known) return known;
    const fullId = `${TOPIC}${id}`;
    const loading = this.#loadCommand?.(fullId) ?? this.#config.findCommand(fullId, { must: true }).load();
    const loaded = (await loading) as CommandClass;
    this.#classes.set(id, loaded);
    return loaded;
  }
}

/** Returns the name of a command as the user enters it. */
export const nameOf = ({ id }: SurfaceCommand): string => id.replaceAll(':', ' ');

/** Provides the descriptions of the commands. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Config } from '@oclif/core/config';
import type { Surface, SurfaceCommand } from './line.js';

/**
 * Returns the topics, and at least the commands that the completion after these words needs. They come from the
 * manifest, because the configuration of a running command lists none (see `cli/start.ts`). Only `bin/dev.js` has no
 * manifest.
 */
export async function readSurface({ root, topics }: Config, previousWords: readonly string[]): Promise<Surface> {
  const file = join(root, 'oclif.manifest.json');
  if (!existsSync(file)) return Config.load({ root });
  const manifest = readFileSync(file);
  const command = extractCommand(manifest, previousWords);
  if (command && command.id !== 'help') return { commands: [command], topics };
  const { commands } = JSON.parse(manifest.toString()) as { commands: Record<string, SurfaceCommand> };
  return { commands: Object.values(commands), topics };
}

/**
 * Parses only the command that the first words name, which it finds by the manifest's indentation. Parsing all commands
 * would take longer than the requests to ZooKeeper.
 */
function extractCommand(manifest: Buffer, words: readonly string[]): SurfaceCommand | undefined {
  const end = '\n    }';
  for (let count = words.length; count > 0; count -= 1) {
    const key = `\n    ${JSON.stringify(words.slice(0, count).join(':'))}: `;
    const keyIndex = manifest.indexOf(key);
    if (keyIndex === -1) continue;
    const text = manifest.toString('utf8', keyIndex + key.length, manifest.indexOf(end, keyIndex) + end.length);
    return JSON.parse(text) as SurfaceCommand;
  }
  return undefined;
}

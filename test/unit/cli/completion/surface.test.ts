import { describe, expect, it } from 'vitest';
import { readSurface } from '../../../../src/cli/completion/surface.js';
import { loadConfig } from '../../../support/run-command.js';

describe('the commands that completion reads', () => {
  it('are only the one on the line, exactly as the whole manifest has it', async () => {
    const config = await loadConfig();
    const { commands } = await readSurface(config, []);
    expect(commands.length).toBeGreaterThan(50);
    for (const command of commands.filter(({ id }) => id !== 'help'))
      expect((await readSurface(config, [...command.id.split(':'), '/a'])).commands).toEqual([command]);
  });

  it.each([['help'], ['znode']])('are all of them after %s', async (word) => {
    expect((await readSurface(await loadConfig(), [word])).commands.length).toBeGreaterThan(50);
  });
});

/** The short help of a command stays short. Details belong in the guide that it names. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { createCatalogue, type CommandHelp } from '../../../src/cli/help/catalogue.js';
import { commandPage } from '../../../src/cli/help/command-page.js';
import { renderPage, type Page } from '../../../src/cli/help/page.js';
import { loadStyle } from '../../../src/cli/terminal/style.js';
import { loadConfig } from '../../support/run-command.js';

const USUAL_LINES = 40;
const MAX_LINES = 57;
const MAX_LINES_OF_UP = 80;
const MAX_LINES_OF_PARAGRAPH = 4;

const config = await loadConfig();
const catalogue = createCatalogue({ commands: config.commands, topics: config.topics });
const commands = catalogue.commands.filter(({ isHidden }) => !isHidden);
const style = await loadStyle(false);

const countLines = (page: Page): number => renderPage(page, { style, width: 80 }).length;
/** The line of JSON fields is generated, and has its own limit. */
const lengthOf = (command: CommandHelp): number =>
  countLines(commandPage(command, catalogue, { showsAll: false }).filter(({ title }) => title !== 'JSON FIELDS'));

it(`the help of at least two thirds of the commands fits in ${USUAL_LINES} lines`, () => {
  const short = commands.filter((command) => lengthOf(command) <= USUAL_LINES);
  expect(short.length / commands.length).toBeGreaterThanOrEqual(2 / 3);
});

describe.each(commands)('the help of $name', (command) => {
  it('is short, with at most two short paragraphs', () => {
    expect(lengthOf(command)).toBeLessThanOrEqual(command.name === 'cluster up' ? MAX_LINES_OF_UP : MAX_LINES);
    expect(command.paragraphs.length).toBeLessThanOrEqual(2);
    for (const text of command.paragraphs)
      expect(countLines([{ text }]), text).toBeLessThanOrEqual(MAX_LINES_OF_PARAGRAPH);
  });

  it('names a guide that exists', () => {
    expect(existsSync(join(config.root, 'docs', command.guide ?? 'none'))).toBe(true);
  });
});

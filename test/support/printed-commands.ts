/** Checks that a user can copy each printed command up to the end of its line. */
import { expect } from 'vitest';

const ZKD = 'zkd (?:cluster|compose|config|containers|doctor|help|lb|leader|lock|remote|session|ui|znode)';
const DOCKER = 'docker (?:compose|cp|exec|inspect|logs|network|restart|rm|run|start|stop|unpause|update|volume)';
const KUBECTL = 'kubectl (?:--[\\w-]+|create|delete|describe|exec|get|logs|patch|scale)';
const COMMAND = `(?:^ *|: +|\\b[Rr]un )(?:${ZKD}|${DOCKER}|${KUBECTL})\\b`;
const PROSE = '(?<![ ./])[.,](?: |$)| (?:again|and|first|instead|or|to)(?: |$)';
/** In a table, two spaces end the cell with the command. */
const COMMAND_BEFORE_PROSE = new RegExp(`${COMMAND}(?:(?!  ).)*(?:${PROSE})`);
const QUOTED = /"[^"]*"|(?<!\w)'[^']*'/g;

/** Returns the lines in which a sentence continues after a command that is not in quotes. */
export const findEmbeddedCommands = (output: string): string[] =>
  output.split('\n').filter((line) => COMMAND_BEFORE_PROSE.test(line.replaceAll(QUOTED, 'quoted')));

export function expectCommandsToEndLines(output: string): void {
  expect(findEmbeddedCommands(output), 'a printed command ends its line, or is in quotes').toEqual([]);
}

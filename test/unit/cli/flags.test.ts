/** Every command keeps the rules of the contract for flags, help and examples. */
import { describe, expect, it } from 'vitest';
import { LIST_OF_CHANGE } from '../../../src/cli/output/template/commands.js';
import { flagsOf, loadCommands, type CommandClass } from '../../support/commands.js';

const commands = [...(await loadCommands())];

/**
 * Splits an example into words as a shell would, without the program and its child command. Returns undefined if zkd
 * runs inside another program.
 */
function argvOf(example: string): string[] {
  // Quoted text may be another command. In a pipeline, only the last command is checked.
  const bare = example.replace(/'[^']*'/g, 'quoted');
  const commandLine = [...bare.matchAll(/(?:^|[$<]\(|\| |^\w+=\S+ )<%= config\.bin %> ([^|)">]*)/g)].at(-1)?.[1] ?? '';
  return (commandLine.split(' -- ')[0] ?? '').trim().split(/\s+/);
}

const examplesOf = (command: CommandClass): { command: string; description: string }[] =>
  (command.examples ?? []).map((example) => {
    if (typeof example === 'string') throw new Error(`An example without words: ${example}`);
    return example;
  });

it('finds the commands', () => {
  expect(commands.map(([id]) => id)).toEqual(
    expect.arrayContaining([
      'cluster:down',
      'cluster:env',
      'cluster:ls',
      'cluster:ps',
      'cluster:rm',
      'cluster:run',
      'cluster:status',
      'cluster:up',
    ]),
  );
});

describe.each(commands)('%s', (id, command) => {
  const flags = Object.entries(flagsOf(command));

  it('reads ZKD_DRY_RUN if it has --dry-run', () => {
    const dryRun = flagsOf(command)['dry-run'];
    expect(dryRun?.env).toBe(dryRun && 'ZKD_DRY_RUN');
  });

  it('describes every flag in one short sentence', () => {
    for (const [name, { summary }] of flags) {
      expect(summary, `--${name}`).toMatch(/^[A-Z].*[.\]]$/s);
      expect(summary?.length, `--${name}`).toBeLessThan(140);
    }
  });

  it('has no two flags with the same short form', () => {
    const letters = flags.flatMap(([, { char }]) => char ?? []);
    expect(new Set(letters).size).toBe(letters.length);
  });

  it('does not read an argument from stdin', () => {
    for (const argument of Object.values(command.args)) expect(argument).toMatchObject({ ignoreStdin: true });
  });

  it('has a summary, a description and at least two described examples', () => {
    expect(command.summary).toMatch(/^[A-Z].*\.$/);
    expect(command.description).not.toBe(command.summary);
    expect(examplesOf(command).length).toBeGreaterThanOrEqual(2);
    for (const { description } of examplesOf(command)) expect(description).not.toBe('');
  });

  it('has examples that name this command and known long flags', () => {
    const negated = flags.flatMap(([name, flag]) => ('allowNo' in flag && flag.allowNo ? [`--no-${name}`] : []));
    const template = id.replaceAll(':', ' ') in LIST_OF_CHANGE ? ['--format'] : [];
    const known = [...flags.map(([name]) => `--${name}`), ...negated, '--json', ...template];
    for (const { command: text } of examplesOf(command)) {
      const words = argvOf(text);
      const rest = words.splice(id.split(':').length);
      expect(words.join(':'), text).toBe(id);
      // The words after "--" belong to another command.
      const own = rest.slice(0, rest.includes('--') ? rest.indexOf('--') : undefined);
      for (const flag of own.filter((part) => part.startsWith('-') && part !== '-')) {
        expect(known, text).toContain(flag.split('=')[0]);
      }
    }
  });
});

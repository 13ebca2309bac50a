/** The help lists the fields of a command's JSON document, with the paths that jq needs. */
import { expect, it } from 'vitest';
import { createCatalogue } from '../../../src/cli/help/catalogue.js';
import { commandPage } from '../../../src/cli/help/command-page.js';
import { loadConfig } from '../../support/run-command.js';

const catalogue = createCatalogue(await loadConfig());

function listFields(name: string, showsAll: boolean): Record<string, string> {
  const command = catalogue.commands.find((candidate) => candidate.name === name);
  const block = command && commandPage(command, catalogue, { showsAll }).find(({ title }) => title === 'JSON FIELDS');
  return Object.fromEntries(block && 'rows' in block ? block.rows : []);
}

it.each([
  ['cluster up', '.cluster', 'connect'],
  ['cluster status', '.', 'healthy'],
  ['containers ls', '.containers[]', 'address'],
  ['lock inspect', '.lock', 'waiters'],
  ['leader inspect', '.election', 'leader'],
  ['znode stat', '.stat', 'version'],
])('the short help of %s has a few rows, and lists below %s the field %s', (name, path, field) => {
  const fields = listFields(name, false);
  expect(fields[path]?.split(', ')).toContain(field);
  expect(Object.keys(fields).length).toBeLessThanOrEqual(9);
});

it('a field that depends on the arguments is marked', () => {
  expect(listFields('lock inspect', false)['.']?.split(', ')).toContain('lock?');
});

it('the other commands list their fields only with --help-all', () => {
  expect(listFields('config ls', false)).toEqual({});
  const withoutFields = catalogue.commands.filter(({ name }) => Object.keys(listFields(name, true)).length === 0);
  expect(withoutFields.map(({ name }) => name)).toEqual(['znode shell']);
});

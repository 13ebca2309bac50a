/**
 * After `config apply`, `config export` must return what the format's own parser reads, unless zkd has rejected
 * the file with its line. Parsers that are separate programs read all files in one run.
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import * as fc from 'fast-check';
import { afterAll, expect, it } from 'vitest';
import { parse } from 'yaml';
import { javaClasses } from '../../support/clients/java-classes.js';
import { dotenvFile, jsonFile, propertiesFile, yamlFile } from '../../support/configuration-files.js';
import { COMPOSE } from '../../support/machines/machine.js';
import { createZnodeWorld } from '../../support/worlds/znode-world.js';

type Keys = Record<string, string>;

interface AppliedFile {
  readonly path: string;
  readonly text: string;
  readonly stderr: string;
  readonly exported: Keys;
}

const FILE_COUNT = 60;

const folder = await mkdtemp(join(tmpdir(), 'zkd-parsers-'));
afterAll(() => rm(folder, { recursive: true }));

/** Applies each file to an empty tree, and returns those that were accepted. */
async function applyFiles(files: fc.Arbitrary<string>, extension: string): Promise<AppliedFile[]> {
  const accepted: AppliedFile[] = [];
  const texts = await fc.sample(files, { numRuns: FILE_COUNT });
  for (const [index, text] of texts.entries()) {
    const path = join(folder, `${index}.${extension}`);
    await writeFile(path, text);
    const world = createZnodeWorld('config');
    const { exitCode, stderr } = await world.run('apply', [path, '--app', 'shop', '--yes']);
    if (exitCode !== 0) {
      expect([2, 4], JSON.stringify(text)).toContain(exitCode);
      expect(stderr, JSON.stringify(text)).toMatch(/line \d+/);
      continue;
    }
    const keys = (await world.json('export', [])).document['keys'] as { key: string; value: string }[];
    accepted.push({ path, text, stderr, exported: Object.fromEntries(keys.map(({ key, value }) => [key, value])) });
  }
  // Rejecting everything must not pass.
  expect(accepted.length).toBeGreaterThan(FILE_COUNT / 3);
  return accepted;
}

function expectExported({ text, stderr, exported }: AppliedFile, parsed: Keys | null | undefined): void {
  const renames = new Map(Array.from(stderr.matchAll(/"(.*)" is stored as "(.*)"/g), ([, from, to]) => [from, to]));
  const expected = Object.entries(parsed ?? { invalid: '' }).map(([name, value]) => {
    const key = `shop/${name}`;
    return [renames.get(key) ?? key, value];
  });
  expect.soft(Object.entries(exported).sort(), JSON.stringify(text)).toEqual(expected.sort());
}

/** Returns the names that Spring gives to nested values. */
function flatten(value: unknown, name = ''): Keys {
  if (value === null) return { [name]: '' };
  if (typeof value === 'string') return { [name]: value };
  if (typeof value !== 'object') return { [name]: JSON.stringify(value) };
  const members = Object.entries(value).map(([part, member]) => {
    if (Array.isArray(value)) return flatten(member, `${name}[${part}]`);
    return flatten(member, name === '' ? part : `${name}.${part}`);
  });
  return Object.assign({}, ...members) as Keys;
}

it('a .properties file has the keys that java.util.Properties reads', { tags: ['curator'] }, async () => {
  const files = await applyFiles(propertiesFile, 'properties');
  const classes = await javaClasses(
    fileURLToPath(new URL('../../support/clients/ReadProperties.java', import.meta.url)),
  );
  const paths = files.map(({ path }) => path);
  const { stdout } = await execa('java', ['-cp', classes, 'ReadProperties', ...paths], { lines: true });
  for (const [index, file] of files.entries()) expectExported(file, JSON.parse(stdout[index] ?? '') as Keys | null);
});

it('a .env file has the variables that docker compose reads', { tags: ['compose'] }, async () => {
  const files = await applyFiles(dotenvFile, 'env');
  const services = Object.fromEntries(files.map(({ path }, index) => [`s${index}`, { image: 'x', env_file: path }]));
  const project = join(folder, 'compose.json');
  await writeFile(project, JSON.stringify({ name: 'parsers', services }));
  const { stdout } = await execa(COMPOSE, ['--file', project, 'config', '--format', 'json'], {
    extendEnv: false,
    env: { HOME: folder },
  });
  // The output is a compose file again, in which "$$" stands for "$".
  const read = JSON.parse(stdout.replaceAll('$$', '$')) as { services: Record<string, { environment: Keys }> };
  for (const [index, file] of files.entries()) expectExported(file, read.services[`s${index}`]?.environment);
});

it('a JSON file has the keys that JSON.parse reads', async () => {
  for (const file of await applyFiles(jsonFile, 'json')) expectExported(file, flatten(JSON.parse(file.text)));
});

it('a YAML file has the keys that the yaml package reads', async () => {
  for (const file of await applyFiles(yamlFile, 'yaml')) expectExported(file, flatten(parse(file.text)));
});

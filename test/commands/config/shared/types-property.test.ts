// @module-tag pyyaml
/** A delivered file equals the applied one as data. Python reads both, with exact numbers and the rules of YAML 1.1. */
import { execa } from 'execa';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  jsonDocument,
  toJsonText,
  toYamlText,
  withShorterLists,
  yamlDocument,
} from '../../../support/typed-documents.js';
import { createTypedWorld } from '../../../support/worlds/typed-world.js';

const DOCUMENT_COUNT = Number(process.env['ZKD_DOCUMENTS'] ?? 40);

const READ_FILES = `
import decimal, json, sys, yaml
def read_number(text):
    return ["number", str(decimal.Decimal(text).normalize(decimal.Context(prec=200)))]
class Loader(yaml.SafeLoader):
    pass
for name in ("int", "float"):
    Loader.add_constructor("tag:yaml.org,2002:" + name, lambda loader, node: read_number(node.value))
def read(format, text):
    try:
        if format == "yaml":
            return yaml.load(text, Loader)
        return json.loads(text, parse_int=read_number, parse_float=read_number)
    except Exception as error:
        return str(error)
def describe(value):
    if isinstance(value, dict):
        return ["object", sorted([repr(name), describe(field)] for name, field in value.items())]
    return [describe(item) for item in value] if isinstance(value, list) else repr(value)
json.dump([[describe(read(*file)) for file in group] for group in json.load(sys.stdin)], sys.stdout)
`;

type File = readonly [format: 'json' | 'yaml', text: string];

it.each([
  ['json', jsonDocument, toJsonText],
  ['yaml', yamlDocument, toYamlText],
] as const)(
  'a %s file arrives as it was applied, also with shorter lists and through an export',
  async (format, documents, toText) => {
    const groups: File[][] = [];
    for (const document of await fc.sample(documents, { numRuns: DOCUMENT_COUNT })) {
      const world = createTypedWorld();
      for (const text of [toText(document), toText(withShorterLists(document))]) {
        await world.apply(text, ['--format', format]);
        const files = [await world.fileOf('json'), await world.fileOf('yaml')] as const;
        const { stdout: exported } = await world.run('export', []);
        const copy = createTypedWorld();
        expect(await copy.run('apply', ['-', '--yes'], { input: exported }), exported).toMatchObject({ exitCode: 0 });
        expect([await copy.fileOf('json'), await copy.fileOf('yaml')], exported).toEqual(files);
        const diff = await world.run('diff', ['-', '--app', 'shop', '--format', format], { input: text });
        expect(diff, text).toMatchObject({ exitCode: 0, stdout: '' });
        groups.push([
          [format, text],
          ['json', files[0]],
          ['yaml', files[1]],
        ]);
      }
    }
    const { stdout } = await execa('python3', ['-c', READ_FILES], { input: JSON.stringify(groups) });
    for (const [index, [applied, ...delivered]] of (JSON.parse(stdout) as unknown[][]).entries()) {
      expect(applied).toContain('object');
      expect(delivered, groups[index]?.join('\n')).toEqual([applied, applied]);
    }
  },
  120_000,
);

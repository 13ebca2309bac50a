/** Generates configuration files. Few names and many special characters make collisions and odd syntax likely. */
import * as fc from 'fast-check';
import { stringify } from 'yaml';

const oneOf = fc.constantFrom;
const textOf = (pieces: readonly string[], maxLength = 5): fc.Arbitrary<string> =>
  fc.array(oneOf(...pieces), { maxLength }).map((chosen) => chosen.join(''));
const joined = (...parts: fc.Arbitrary<string>[]): fc.Arbitrary<string> =>
  fc.tuple(...parts).map((texts) => texts.join(''));
const fileOf = (line: fc.Arbitrary<string>, lineEnd: fc.Arbitrary<string>): fc.Arbitrary<string> =>
  fc.tuple(fc.array(line, { minLength: 1, maxLength: 5 }), lineEnd).map(([lines, end]) => lines.join(end));

const NAMES = ['a', 'b', 'c', 'a.b', 'a/b', 'c/d.e', 'ü', 'x-y', 'list[0]'];
const TEXT = ['a', 'é', '😀', '0', ' ', '\t', '#', ' #', ':', ': ', '=', '//', '/*', '!', '{', '}', ',', '"', "'", '$'];

export const propertiesFile: fc.Arbitrary<string> = fileOf(
  fc.oneof(
    { weight: 1, arbitrary: oneOf('', ' ', '# c', '! c\\', ' #c', '\\', '\f') },
    {
      weight: 6,
      arbitrary: joined(
        oneOf('', ' ', '\t'),
        oneOf(...NAMES, 'k\\ k', 'k\\=k', 'k\\u002fk', 'k\\\n k'),
        oneOf('=', ' = ', ':', ': ', ' ', '\t', '==', '=:', '\f='),
        textOf([...TEXT, '\\', '\\\\', '\\n', '\\t', '\\q', '\\u00e9', '\\ud83d', '\\\n', '\\\n  ', '\u00a0']),
      ),
    },
  ),
  oneOf('\n', '\r\n', '\r'),
);

const REFERENCES = ['$A', '${A}', '${A}x', '${B:-d}', '${B-$A}', '${A:+${A}y}', '${U+y}', '${A:?no}', '$$', '$(', '$1'];
const UNQUOTED = [...TEXT.filter((piece) => !/["'$]/.test(piece)), ...REFERENCES, '$ '];

/** An escaped backtick is missing: compose keeps its backslash, but zkd reads it as a shell does. */
const DOTENV_ESCAPES = ['\\"', '\\\\', '\\n', '\\$A', '\\q', '\\a', '\\f', '\\0123', '\\0x'];

/** Starts with an assignment, so that there is a variable to refer to. */
export const dotenvFile: fc.Arbitrary<string> = joined(
  oneOf('A=1\n', 'A=\n', "A='$B'\n"),
  fileOf(
    fc.oneof(
      { weight: 1, arbitrary: oneOf('', ' ', '# c', ' # "c') },
      {
        weight: 6,
        arbitrary: joined(
          oneOf('', ' ', 'export '),
          oneOf('A', 'B', 'c_1', 'a.b', 'x-y', 'ü'),
          oneOf('=', ' = ', ': ', ':'),
          fc.oneof(
            textOf([...UNQUOTED, '\\', 'x"', "x'"]),
            joined(oneOf('"'), textOf([...UNQUOTED, "'", ...DOTENV_ESCAPES, '\n']), oneOf('"')),
            joined(oneOf("'"), textOf([...UNQUOTED, '"', "\\'x", '\\\\', '\\n', '\n']), oneOf("'")),
          ),
          oneOf('', '', ' ', ' # c', '\t# c'),
        ),
      },
    ),
    oneOf('\n', '\r\n'),
  ),
);

const scalar = fc.oneof(
  textOf([...TEXT, '\n', '\r', '\\', '- ', '\u0085', '\u2028', '\u007f', '\u0001', '\ufeff']),
  oneOf<unknown>('010', 'yes', '~', 'null', true, 8080, -1.5, null),
);
const mappingOf = (value: fc.Arbitrary<unknown>): fc.Arbitrary<unknown> =>
  fc.dictionary(oneOf(...NAMES, 'k k', 'k:k', '1'), value, { minKeys: 1, maxKeys: 3, noNullPrototype: true });
const tree = mappingOf(
  fc.oneof(scalar, mappingOf(scalar), fc.array(fc.oneof(scalar, mappingOf(scalar)), { maxLength: 2 })),
);

export const jsonFile: fc.Arbitrary<string> = fc
  .tuple(tree, oneOf<string | number>(0, 2, '\t'), oneOf('', '', '', '', ' // c', '/* c */'), fc.nat())
  .map(([content, indentation, comment, position]) => {
    const lines = JSON.stringify(content, null, indentation).split('\n');
    return lines.map((line, index) => (index === position % lines.length ? line + comment : line)).join('\n');
  });

export const yamlFile: fc.Arbitrary<string> = fc
  .tuple(
    tree,
    fc.record({
      collectionStyle: oneOf('block', 'flow'),
      defaultStringType: oneOf('PLAIN', 'QUOTE_SINGLE', 'QUOTE_DOUBLE', 'BLOCK_FOLDED', 'BLOCK_LITERAL'),
      defaultKeyType: oneOf('PLAIN', 'QUOTE_DOUBLE'),
    }),
  )
  .map(([content, options]) => stringify(content, options));

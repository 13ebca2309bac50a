/** Parses the name of a file that a container gets before it starts. Pure. */
import { invalidValue } from '../../../errors.js';
import { parseKey } from '../store/keys.js';
import { parseFilePath } from './delivery-targets.js';
import type { StartFile } from './start-files.js';

export function parseStartFile(input: string): StartFile {
  const index = input.indexOf(':/');
  if (index < 1) throw invalidValue('Configuration', input, 'PREFIX:PATH, such as shop:/etc/shop.json');
  return { prefix: parseKey(input.slice(0, index)), path: parseFilePath(input.slice(index + 1)) };
}

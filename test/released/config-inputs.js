// The calls of `config apply` whose results are recorded in config-results.json.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isUtf8 } from 'node:buffer';
import { parse } from 'yaml';

/**
 * @typedef {{ file: string, text: string, app?: string, encoding?: BufferEncoding }} Sample
 * @typedef {{ title: string, file: string, content: Buffer, flags: string[] }} Call
 * @typedef {Record<string, string | { base64: string }>} StoredKeys
 */

/** @type {Record<string, Sample>} */
const SAMPLES = parse(readFileSync(new URL('config-inputs.yaml', import.meta.url), 'utf8'));

/** @type {Call[]} */
export const CALLS = Object.entries(SAMPLES).flatMap(([name, { file, text, app = 'shop', encoding }]) => {
  const content = Buffer.from(text, encoding);
  return [
    { title: name, file, content, flags: [] },
    { title: `${name}, with --app`, file, content, flags: ['--app', app] },
  ];
});

/**
 * Writes the file of a call into a folder, and returns the arguments of `config apply` and its stdin.
 * @param {Call} call
 * @param {string} folder
 * @returns {{ args: string[], input: string }}
 */
export function prepareCall({ file, content, flags }, folder) {
  if (file === '-') return { args: ['-', ...flags, '--yes'], input: content.toString() };
  writeFileSync(join(folder, file), content);
  return { args: [join(folder, file), ...flags, '--yes'], input: '' };
}

/**
 * Returns the znodes below a root that have data or no children, by their path relative to it.
 * @param {import('../../src/zookeeper/index.js').ZooKeeperSession} session
 * @param {string} root
 * @returns {Promise<StoredKeys>}
 */
export async function readStoredKeys(session, root) {
  /** @type {StoredKeys} */
  const keys = {};
  const paths = (await session.exists(root)) ? [root] : [];
  for (const path of paths) {
    const { children } = await session.children(path);
    paths.push(...children.toSorted().map((name) => `${path}/${name}`));
    const data = Buffer.from((await session.get(path)).data);
    if (path === root || (data.length === 0 && children.length > 0)) continue;
    keys[path.slice(root.length + 1)] = isUtf8(data) ? data.toString() : { base64: data.toString('base64') };
  }
  return keys;
}

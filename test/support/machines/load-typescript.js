// Compiles and loads the helpers of this folder for scripts that run without vitest.
import { fileURLToPath, pathToFileURL } from 'node:url';
import { build } from 'rolldown';
import { programsAsText } from '../../../.config/programs-as-text.js';

/** Keeps the paths valid that a module derives from its own location. */
const originalLocations = {
  name: 'original-locations',
  transform: (code, id) => code.replaceAll('import.meta.url', JSON.stringify(pathToFileURL(id).href)),
};

/** `name` is the path of a module in this folder, without its extension. */
export async function loadTypeScript(name) {
  const input = fileURLToPath(new URL(`${name}.ts`, import.meta.url));
  const file = fileURLToPath(new URL(`../../../.cache/support/machines/${name}.js`, import.meta.url));
  await build({
    input,
    platform: 'node',
    plugins: [programsAsText, originalLocations],
    external: /^[^./]/,
    output: { file, codeSplitting: false },
  });
  return import(file);
}

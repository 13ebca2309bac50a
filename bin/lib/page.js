// Builds the web UI into a folder. Returns the paths of the modules in its script.
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'rolldown';

const source = (file) => fileURLToPath(new URL(`../../src/ui/page/${file}`, import.meta.url));
const STYLES = [
  '../../../node_modules/uplot/dist/uPlot.min.css',
  'frame.css',
  'views/views.css',
  // The styles of single components follow, one file per line.
  'diff.css',
];

export async function buildPage(dir) {
  const { output } = await build({
    input: source('main.tsx'),
    tsconfig: source('tsconfig.json'),
    platform: 'browser',
    // Files with the extension .js would get a code cache for Node.
    output: { dir, entryFileNames: 'page.mjs', minify: true },
  });
  for (const file of ['index.html', 'icon.svg']) copyFileSync(source(file), join(dir, file));
  writeFileSync(join(dir, 'page.css'), STYLES.map((file) => readFileSync(source(file), 'utf8')).join('\n'));
  return output.flatMap(({ moduleIds }) => moduleIds);
}

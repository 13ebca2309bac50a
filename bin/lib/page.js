// Builds the web UI into a folder. Returns the paths of the modules in its scripts.
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'rolldown';

const source = (file) => fileURLToPath(new URL(`../../src/ui/page/${file}`, import.meta.url));
const STYLES = [
  '../../../node_modules/uplot/dist/uPlot.min.css',
  'frame.css',
  'views/views.css',
  'views/overview.css',
  'views/wait-graph.css',
  // The styles of single components follow, one file per line.
  'diff.css',
  'views/changes.css',
  'editor/editor.css',
];
/** The editor is a script of its own, so that the first view does not load it. */
const SCRIPTS = { 'page.mjs': 'main.tsx', 'editor.mjs': 'editor/chunk/main.ts' };

async function buildScript(dir, name, input) {
  const { output } = await build({
    input: source(input),
    tsconfig: source('tsconfig.json'),
    platform: 'browser',
    // Files with the extension .js would get a code cache for Node.
    output: { dir, entryFileNames: name, minify: true },
  });
  return output.flatMap(({ moduleIds }) => moduleIds);
}

export async function buildPage(dir) {
  const modules = await Promise.all(Object.entries(SCRIPTS).map(([name, input]) => buildScript(dir, name, input)));
  for (const file of ['index.html', 'icon.svg']) copyFileSync(source(file), join(dir, file));
  writeFileSync(join(dir, 'page.css'), STYLES.map((file) => readFileSync(source(file), 'utf8')).join('\n'));
  return modules.flat();
}

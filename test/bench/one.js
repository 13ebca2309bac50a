// Runs one benchmark in a child process of run.js, and sends the results to the parent.
import { buildWithoutArchives } from '../support/without-archives.js';
import { allBenches } from './benches.js';
import { PREFIX } from './leftovers.js';

const [name, json] = process.argv.slice(2);
const options = JSON.parse(json);
// Both sides of each ratio run without class-data archives, because the official image has none.
const image = `${PREFIX}/zookeeper:without-archives`;
await buildWithoutArchives(options.image, image);
const figures = [await allBenches({ ...options, image })[name]()].flat();
process.send(figures, () => process.exit());

// The entry point of bin/setup. It checks the version of Node before it loads code that an older one cannot run.
import { requireBuildNode } from '../build-node.js';

requireBuildNode('run this command again');
void import('./setup.js').then(({ main }) => main(process.argv.slice(2)));

// The folder into which bin/setup downloads its tools.
import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

const rules = fileURLToPath(new URL('../../bin/lib/debian.sh', import.meta.url));
export const SETUP_CACHE = execFileSync('bash', ['-c', '. "$0"; printf %s "$cache"', rules], { encoding: 'utf8' });

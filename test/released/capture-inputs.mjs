// Records what a release stores for each file of config-inputs.yaml. Results that are recorded already stay.
// Usage: node test/released/capture-inputs.mjs vN COMMIT
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  buildRelease,
  files,
  formatSamples,
  IMAGE,
  openSession,
  releaseFolder,
  start,
  toJson,
  work,
  zkd,
} from './capture/release.mjs';
import { CALLS, prepareCall, readStoredKeys } from './config-inputs.js';

const ENSEMBLE = 'oldinputs';
const PORT = 28181;

const file = join(releaseFolder, 'config-results.json');
const results = existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : {};
try {
  await buildRelease();
  await zkd(['cluster', 'up', ENSEMBLE, '--image', IMAGE, '--size', '1', '--client-port', String(PORT)]);
  const session = await openSession(PORT);
  for (const [index, call] of CALLS.entries()) {
    if (call.title in results) continue;
    const root = `/config-${index}`;
    const { args, input } = prepareCall(call, files);
    const env = { ZKD_CONNECT: `127.0.0.1:${PORT}` };
    const { exitCode, stderr } = await start(['config', 'apply', ...args, '--root', root], env, input);
    // An exit code other than success, usage or conflict is a fault of this run, and not the meaning of the file.
    if (![0, 2, 4].includes(exitCode)) throw new Error(`${call.title}: exit code ${exitCode}\n${stderr}`);
    results[call.title] = { exitCode, keys: await readStoredKeys(session, root) };
  }
  await session.close();
  mkdirSync(releaseFolder, { recursive: true });
  writeFileSync(file, toJson(results));
  await formatSamples();
} finally {
  await start(['cluster', 'down', ENSEMBLE, '--volumes']);
  rmSync(work, { recursive: true, force: true });
}

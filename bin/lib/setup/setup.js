// Installs what zkd needs on this machine: dependencies, the build, a container engine and images. It can be repeated
// at any time, and calls no package manager if nothing is missing. Only the steps for Debian need more than Node.
import { checkNoFoldersOfRoot, restoreOwnerOnExit } from './clone-owner.js';
import { installDependencies, listOutdatedFolders } from './dependencies.js';
import { startEngine } from './dockerd.js';
import { checkEngineAvailable, findStoppedEngine } from './engine-advice.js';
import { exportEngine, findEngine } from './engine-state.js';
import { provideImages, pullTestImage } from './images.js';
import { provideKubernetes } from './kubernetes.js';
import { provideCompose } from './compose.js';
import { acquireLock } from './lock.js';
import { addSystemFoldersToPath, CACHE } from './machine.js';
import { provideTestedReleases } from './node-releases.js';
import { compileNpmClient, linkNpmClient } from './npm-client.js';
import { parseOptions, USAGE } from './options.js';
import { printError, report } from './output.js';
import { installPackages } from './packages.js';
import { providePythonCheckers } from './python-checkers.js';
import { provideActionlint, provideTraefik } from './released-programs.js';
import { provideSolr } from './solr.js';
import { removeOldFolders, runSteps, stopProgramsOnSignal } from './steps.js';
import {
  provideCurator,
  provideDockerCli,
  provideGo,
  provideKazoo,
  provideKerberos,
  providePodman,
} from './test-tools.js';
import { rejectNativeWindows } from './windows.js';

/** @typedef {import('./options.js').Options} Options */
/** @typedef {import('./steps.js').Step} Step */

/**
 * Runs the set-up and sets the exit code.
 * @param {string[]} args
 */
export async function main(args) {
  try {
    const options = parseOptions(args);
    if (options.help) process.stdout.write(USAGE);
    else await setUp(options);
  } catch (error) {
    process.exitCode = printError(error);
  }
}

/** @param {Options} options */
async function setUp(options) {
  rejectNativeWindows();
  addSystemFoldersToPath();
  // Without HOME, the shell scripts would choose another folder.
  if (!process.env.HOME) process.env.ZKD_CACHE_DIR = CACHE;
  stopProgramsOnSignal();
  await acquireLock();
  restoreOwnerOnExit();
  checkNoFoldersOfRoot(listOutdatedFolders());
  removeOldFolders();
  // The other steps reach the engine through the build.
  await runSteps([{ name: 'dependencies', run: installDependencies }]);

  const found = await findEngine();
  if (options.isPartial && found.state !== 'ok') {
    const location = found.host === '' ? '' : ` on ${found.host}`;
    report('engine', `none that can be used${location} (${found.detail}): only tests without an engine will run`);
    const stopped = findStoppedEngine(found);
    if (stopped) report('engine', `to run the other tests, start ${stopped.name}: ${stopped.command}`);
    return;
  }
  checkEngineAvailable(found, options);
  await installPackages(found, options);
  const engine = found.state === 'ok' ? found : await startEngine();
  exportEngine(engine);
  report('engine', `${engine.detail} answers on ${engine.host}`);
  if (options.isEngineOnly) return;

  /** @type {Step[]} */
  const steps = [
    { name: 'images', isOptional: options.isPartial, run: (runner) => provideImages(runner, engine, options) },
  ];
  if (options.withShortTests) steps.push(...stepsForShortTests(engine.client, options));
  if (options.withTests) steps.push(...stepsForRemainingTests(options));
  if (options.withSoak) steps.push({ name: 'go', run: provideGo }, { name: 'traefik', run: provideTraefik });
  await runSteps(steps);
  if (options.withTests) linkNpmClient();
  report('ready', 'next: node bin/run.js cluster up');
}

/**
 * @param {import('../engine-client.js').EngineClient} client
 * @param {Options} options
 * @returns {Step[]}
 */
function stepsForShortTests(client, { isPartial: isOptional }) {
  return [
    { name: 'images', run: (runner) => pullTestImage(runner, client) },
    { name: 'docker', isOptional, run: provideDockerCli },
  ];
}

/**
 * @param {Options} options
 * @returns {Step[]}
 */
function stepsForRemainingTests({ isPartial: isOptional, forbidsSkipping }) {
  // Debian has no packages of these, so root on Debian may be unable to download them.
  const kubernetes = { name: 'kubernetes', isOptional: !forbidsSkipping, run: provideKubernetes };
  const solr = { name: 'solr', isOptional: !forbidsSkipping, run: provideSolr };
  return [
    { name: 'client', isOptional, run: compileNpmClient },
    { name: 'curator', isOptional, run: provideCurator },
    { name: 'kazoo', isOptional, run: provideKazoo },
    { name: 'kerberos', isOptional, run: provideKerberos },
    { name: 'podman', isOptional, run: providePodman },
    { name: 'compose', isOptional, run: provideCompose },
    { name: 'node', isOptional, run: provideTestedReleases },
    // The downloads are large, so a partial run leaves them out.
    ...(isOptional ? [] : [kubernetes, solr]),
    // These only check examples, so not even root on Debian has to be able to download them.
    { name: 'actionlint', isOptional: !forbidsSkipping, run: provideActionlint },
    { name: 'python', isOptional: !forbidsSkipping, run: providePythonCheckers },
  ];
}

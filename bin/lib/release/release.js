// npm run release: sets the version, builds all files of a release, and commits and tags it. It publishes nothing.
import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { REQUIRED_RELEASE } from '../build-node.js';
import { REPOSITORY } from '../setup/machine.js';
import { installOfficialRelease } from '../setup/node-releases.js';
import { BAD_ARGUMENTS, FAILED, report, SetupError } from '../setup/output.js';
import { Runner } from '../setup/steps.js';
import { warnUnlessGatePassed } from './check-gate.js';
import { runCommand } from './command.js';
import { writeReleaseFiles } from './files.js';
import { readVersion } from './stage-package.js';

const help = `Usage: npm run release -- VERSION [--check] [--repository URL]

Sets the version, updates the generated files, and builds the package, the
archives, the installer and their checksums in the folder "release". Then
commits the version, and tags it. Pushing that tag publishes the release.
It warns first if "npm run test:gate" has not passed on the current code.

  --check       only build the files, and fail unless the commit has VERSION
  --repository  the project's address on GitHub, from which the installer
                downloads (default: the installer uses its own folder)

The archives get the newest Node.js ${REQUIRED_RELEASE} from nodejs.org, or from the mirror in
ZKD_NODE_ARCHIVES. Each download is verified against SHASUMS256.txt.`;

const PLATFORMS = ['linux-x64', 'linux-arm64', 'darwin-x64', 'darwin-arm64'];
const OUT = join(REPOSITORY, 'release');
/** The files that contain the version. */
const VERSIONED_FILES = ['package.json', 'package-lock.json', 'oclif.manifest.json'];

/** @param {string[]} args */
const git = (...args) => execFileSync('git', args, { cwd: REPOSITORY, encoding: 'utf8' }).trimEnd();

/**
 * Returns the changelog's section for a version, which must be the first one.
 * @param {string} version
 */
function readNotes(version) {
  const [, section = ''] = readFileSync(join(REPOSITORY, 'CHANGELOG.md'), 'utf8').split(/^## /m);
  if (!section.startsWith(`${version}\n`))
    throw new SetupError(FAILED, `the first section of CHANGELOG.md must be "## ${version}"`);
  return section.slice(version.length).trimStart();
}

/**
 * Rejects uncommitted changes, except for the version that an interrupted run has set.
 * @param {string} version
 */
function requireCleanTree(version) {
  const resumable = readVersion() === version ? VERSIONED_FILES : [];
  const changed = git('status', '--porcelain').split('\n').filter(Boolean);
  const others = changed.filter((line) => !resumable.includes(line.slice(3)));
  if (others.length > 0) throw new SetupError(FAILED, `commit or remove these changes first:\n${others.join('\n')}`);
}

/**
 * Returns whether the current commit already has the tag. Rejects if another commit has it.
 * @param {string} tag
 */
function isTagged(tag) {
  if (git('tag', '--list', tag) === '') return false;
  if (git('tag', '--list', tag, '--points-at', 'HEAD') === tag && git('status', '--porcelain') === '') return true;
  throw new SetupError(FAILED, `the tag ${tag} already names other sources; choose another version`);
}

/** Returns the official program of Node.js for each platform. */
async function downloadNodes() {
  report('node', `downloading release ${REQUIRED_RELEASE} for ${PLATFORMS.join(', ')}`);
  const nodes = new Map();
  for (const system of PLATFORMS) {
    const runner = new Runner();
    const folder = join(runner.workFolder, 'node');
    await installOfficialRelease(runner, { release: REQUIRED_RELEASE, system, folder }).catch((error) => {
      throw new SetupError(FAILED, `cannot download Node.js: ${error.message}\n${runner.readLog()}`.trimEnd());
    });
    nodes.set(system, join(folder, 'bin/node'));
  }
  return nodes;
}

/**
 * @param {string} version
 * @param {{ check?: boolean, repository?: string }} flags
 */
function checkArguments(version, { check, repository }) {
  if (!/^(0|[1-9]\d*)(\.(0|[1-9]\d*)){2}$/.test(version))
    throw new SetupError(BAD_ARGUMENTS, `the version "${version}" is not valid: use one such as 1.2.3`);
  if (repository !== undefined && !/^https:\/\/[\w.:-]+\/[\w.-]+\/[\w.-]+$/.test(repository))
    throw new SetupError(BAD_ARGUMENTS, 'the repository is not valid: use https://HOST/OWNER/NAME');
  if (check && readVersion() !== version)
    throw new SetupError(FAILED, `package.json has version ${readVersion()}, not ${version}`);
}

/**
 * @param {Runner} runner
 * @param {string} version
 */
async function setVersion(runner, version) {
  await runner.run('npm', ['version', version, '--allow-same-version', '--no-git-tag-version']);
  await runner.run('npm', ['run', 'generate']);
}

/**
 * @param {Runner} runner
 * @param {string} version
 */
async function commitAndTag(runner, version) {
  const title = `Release zkd ${version}`;
  if (git('status', '--porcelain') !== '') await runner.run('git', ['commit', '--all', '--message', title]);
  await runner.run('git', ['tag', '--annotate', '--message', title, `v${version}`]);
}

const options = { check: { type: 'boolean' }, repository: { type: 'string' } };
await runCommand({ name: 'release', help, options, argumentCount: 1 }, async (runner, flags, [argument]) => {
  const version = argument.replace(/^v/, '');
  checkArguments(version, flags);
  const notes = readNotes(version);
  requireCleanTree(version);
  const isFinal = isTagged(`v${version}`) || flags.check;
  // A final commit is only built again, usually on a machine without the results of the gate.
  if (!isFinal) warnUnlessGatePassed();
  const nodes = await downloadNodes();
  if (!isFinal) await setVersion(runner, version);
  rmSync(OUT, { recursive: true, force: true });
  await writeReleaseFiles(runner, { out: OUT, nodes, repository: flags.repository });
  await runner.run('npm', ['run', 'check:fresh']);
  writeFileSync(join(OUT, 'notes.md'), notes);
  if (!isFinal) await commitAndTag(runner, version);
  if (!flags.check) report('next', `git push --atomic origin HEAD v${version}`);
});

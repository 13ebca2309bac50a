/** Runs docker compose for one project. */
import { ZkdError } from '../../../errors.js';
import { Lazy } from '../../../runtime/async/lazy.js';
import { splitLines } from '../../../runtime/text/decode-text.js';
import { cmd } from '../../../runtime/text/suggestion.js';
import type { Compose, ComposeSelection } from './client.js';
import { findProjectFiles } from './find-files.js';
import { runDocker, type DockerOptions, type DockerResult } from './run-docker.js';

export interface ComposeOptions extends DockerOptions {
  readonly selection: ComposeSelection;
  /** Gets each warning about the file once, such as that a variable is not set. */
  readonly onWarning?: (message: string) => void;
}

const MIN_MAJOR_VERSION = 5;
const INSTALL = 'Install a current Docker Compose: https://docs.docker.com/compose/install/';

export function openCompose(options: ComposeOptions): Compose {
  const flags = selectionFlags(options.selection);
  const versionCheck = new Lazy<void>();
  const checkOnce = (): Promise<void> => versionCheck.get(() => checkVersion(options));
  const start = (args: readonly string[]): Promise<DockerResult> =>
    runDocker(['compose', '--ansi', 'never', ...flags, ...args], options);
  const warnings = new Set<string>();
  const compose: Compose = {
    async read(args) {
      const [, result] = await Promise.all([checkOnce(), start(args)]);
      if (!result.hasSucceeded) throw composeError(args.includes('config') ? 'usage' : 'failure', result);
      for (const warning of new Set(listWarnings(result.stderr)).difference(warnings)) {
        warnings.add(warning);
        options.onWarning?.(warning);
      }
      return result.stdout;
    },
    async run(args) {
      await checkOnce();
      const result = await start(args);
      if (!result.hasSucceeded) throw composeError('failure', result);
    },
    findFiles: () => findProjectFiles(options.selection, options.env, compose.read),
    suggest: (args) => cmd`docker compose ${flags} ${args}`,
    suggestZkd: (command, args = []) => cmd`zkd compose ${command} ${flags} ${args}`,
  };
  return compose;
}

/** Returns the flags that select the project. docker compose and zkd compose have the same ones. */
function selectionFlags({ files, projectName, profiles, envFiles }: ComposeSelection): string[] {
  return [
    ...files.flatMap((file) => ['-f', file]),
    ...(projectName === undefined ? [] : ['-p', projectName]),
    ...profiles.flatMap((profile) => ['--profile', profile]),
    ...envFiles.flatMap((file) => ['--env-file', file]),
  ];
}

async function checkVersion(options: DockerOptions): Promise<void> {
  const { hasSucceeded, stdout, stderr } = await runDocker(['compose', 'version', '--short'], options);
  const requirement = `"zkd compose" requires Docker Compose ${MIN_MAJOR_VERSION} or later`;
  if (!hasSucceeded)
    throw new ZkdError('engine-unavailable', `${requirement}, but "docker compose" does not run`, {
      cause: new Error(splitLines(stderr)[0]),
      suggestions: [INSTALL],
      details: { reason: 'compose-missing' },
    });
  const version = stdout.trim();
  // Some distributions build compose without a number, and it then prints "dev".
  const major = /^v?(\d+)\./.exec(version)?.[1];
  if (major === undefined || Number(major) >= MIN_MAJOR_VERSION) return;
  throw new ZkdError('engine-unavailable', `${requirement}, but this machine has ${version}`, {
    suggestions: [INSTALL],
    details: { reason: 'compose-too-old', version },
  });
}

function listWarnings(stderr: string): string[] {
  const matches = stderr.matchAll(/^time="[^"]*" level=warning msg="(.*)"$/gm);
  return Array.from(matches, ([, message = '']) => message.replaceAll(/\\(["\\])/g, '$1'));
}

/** Returns an error with compose's own words. Those of a failed build are on stdout. */
function composeError(code: 'usage' | 'failure', { stdout, stderr }: DockerResult): ZkdError {
  const output = code === 'usage' ? stderr : `${stdout}${stderr}`;
  const message = output.trim() || 'docker compose has failed without a message';
  return new ZkdError(code, message, { details: { reason: 'compose-failed' } });
}

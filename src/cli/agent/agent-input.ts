/**
 * Builds the flags and variables of an automatic agent. It outlives the command, and maybe a CI job, so it gets only
 * the target, the login and the root. The flags reach it in a message, and not as arguments of its process.
 */
import { stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import type { EndpointOptions } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { FILE_SETTINGS } from '../../servers/remotes/index.js';
import { formatConnectString } from '../../zookeeper/index.js';
import type { Target } from '../target/target.js';
import type { AgentHost } from './agent-host.js';

/** These let Node start, and locate the agent's state. */
const SYSTEM_VARIABLES = ['PATH', 'LD_LIBRARY_PATH', 'HOME', 'XDG_CONFIG_HOME', 'XDG_STATE_HOME'];
const ENGINE_VARIABLES = [
  ...['DOCKER_HOST', 'DOCKER_CONTEXT', 'DOCKER_CONFIG', 'XDG_RUNTIME_DIR'],
  ...['DOCKER_TLS', 'DOCKER_TLS_VERIFY', 'DOCKER_CERT_PATH'],
];
const VARIABLES_BY_TRANSPORT = { unix: [], tcp: ['NODE_EXTRA_CA_CERTS'], ssh: ['SSH_AUTH_SOCK'] };

/** Matches the paths that lead to a file descriptor of the command. */
const DESCRIPTOR_PATH = /^\/(dev\/fd\/|dev\/stdin$|proc\/)/;

export interface AgentSubject {
  readonly target: Target;
  readonly cluster: string;
  /** The agent of a project's ensemble has no filter, because it takes that project on any of its networks. */
  readonly network: string | undefined;
  readonly root: string;
}

interface AgentInput {
  readonly argv: readonly string[];
  readonly env: NodeJS.ProcessEnv;
}

/** Rejects with `usage` if the agent could not read a file of the login. */
export async function buildAgentInput(subject: AgentSubject, host: AgentHost): Promise<AgentInput> {
  const { target, cluster, network, root } = subject;
  const { argv, env } = await buildCommonInput(target, { root, filter: network && `network=${network}` }, host);
  // Only a connection string can have a chroot.
  const connect = target.kind === 'ensemble' ? {} : { ZKD_CONNECT: formatConnectString(target.connect) };
  return { argv, env: { ...env, ZKD_CLUSTER: cluster, ...connect } };
}

/** Adds the engine and the login to the flags that select the agent's containers. */
export async function buildCommonInput(
  target: Target,
  selection: Readonly<Record<string, string | undefined>>,
  host: AgentHost,
): Promise<AgentInput> {
  const { endpoint } = await host.targets.context.engine();
  const flags: Record<string, string | undefined> = {
    ...selection,
    ...toEngineFlags(host.engineOptions),
    ...(await readLoginFlags(target, host)),
  };
  const argv = Object.entries(flags).flatMap(([name, value]) => (value === undefined ? [] : `--${name}=${value}`));
  const names = [
    ...SYSTEM_VARIABLES,
    ...ENGINE_VARIABLES,
    ...VARIABLES_BY_TRANSPORT[endpoint.kind],
    ...listLoginVariables(target),
  ];
  const inherited = Object.entries(host.context.env).filter(([name]) => names.includes(name));
  return { argv: ['--explicit', '--no-color', ...argv], env: Object.fromEntries(inherited) };
}

const toEngineFlags = ({ dockerHost, context }: EndpointOptions): Record<string, string | undefined> => ({
  'docker-host': dockerHost,
  context,
});

function listLoginVariables({ credentials, tls }: Target): string[] {
  const ofCredentials = credentials.file === undefined ? credentials.variable : undefined;
  return [ofCredentials, tls?.passphraseVariable].filter((name) => name !== undefined);
}

async function readLoginFlags(
  { credentials, tls }: Target,
  { targets }: AgentHost,
): Promise<Record<string, string | undefined>> {
  const settings = {
    ...tls?.files,
    'auth-file': credentials.file,
    'client-config': targets.selection.access['client-config'],
  };
  const flags: Record<string, string | undefined> = { 'tls-server-name': settings['tls-server-name'] };
  for (const name of FILE_SETTINGS) {
    const file = settings[name];
    if (file !== undefined) flags[name] = await requireLastingFile(name, file);
  }
  return flags;
}

/** Returns the absolute path of a file that the agent can read again for each session. */
async function requireLastingFile(flag: string, file: string): Promise<string> {
  const path = resolve(file);
  if (!DESCRIPTOR_PATH.test(path) && (await stat(path)).isFile()) return path;
  throw new ZkdError('usage', `An agent reads --${flag} again for each session, so it must be a regular file`);
}

/** Describes how a tunnel reaches the servers: through ssh, kubectl, the engine or a command of the user. Pure. */
import type { Engine } from '../../../engine/index.js';
import { invalidValue, ZkdError } from '../../../errors.js';
import { addSshOptions, SSH_COMMAND_OPTIONS } from '../../../runtime/process/ssh.js';
import type { ContainerServers, DockerRequest } from '../../containers/index.js';
import type { Kubectl, Workload } from '../../kubernetes/index.js';
import type { ServerAddress } from '../../../zookeeper/index.js';

export interface SshRoute {
  readonly kind: 'ssh';
  /** The URL as the user wrote it. */
  readonly text: string;
  readonly host: string;
  readonly port?: number;
  readonly user?: string;
}

export interface CommandRoute {
  readonly kind: 'command';
  /** The shell command, with its placeholders. */
  readonly text: string;
}

export interface KubeRoute {
  readonly kind: 'kube';
  /** The namespace, name and context. */
  readonly text: string;
  readonly workload: Workload;
  readonly kubectl: Kubectl;
}

export interface DockerRoute {
  readonly kind: 'docker';
  /** The project, service or container. */
  readonly text: string;
  readonly engine: Engine;
  readonly request: DockerRequest;
  readonly found: ContainerServers;
}

export type Route = SshRoute | CommandRoute | KubeRoute | DockerRoute;

const HOST_NAME = /^\w[\w.-]*$/;
const IPV6_ADDRESS = /^[\da-f]*:[\da-f:.]+(%\w[\w.-]*)?$/i;
const SSH_URL = /^ssh:\/\/(?:(?<user>\w[\w.@+-]*)@)?(?:\[(?<ipv6>[^\]]+)\]|(?<name>[^:]+?))(?::(?<port>\d+))?\/?$/;
const PLACEHOLDER = /%.?/gs;
const MAX_PORT = 65_535;

/** Whether a host has only characters that mean nothing to a shell, and cannot be taken for an option. */
export const isPlainHost = (host: string): boolean => HOST_NAME.test(host) || IPV6_ADDRESS.test(host);

/** Parses `ssh://[USER@]HOST[:PORT]`. `flag` is the name of the flag in the error. */
export function parseSshRoute(text: string, flag: string): SshRoute {
  const { user, ipv6, name, port: portText } = SSH_URL.exec(text)?.groups ?? {};
  const host = ipv6 ?? name ?? '';
  const port = portText === undefined ? undefined : Number(portText);
  const isValidPort = port === undefined || (port >= 1 && port <= MAX_PORT);
  if (!isPlainHost(host) || !isValidPort) throw invalidValue(flag, text, 'ssh://[USER@]HOST[:PORT]');
  return { kind: 'ssh', text, host, port, user };
}

/** Returns the placeholders of a command. Errors do not show the command, because it may contain a token. */
export function checkPlaceholders(text: string, flag: string): string[] {
  const placeholders: string[] = text.match(PLACEHOLDER) ?? [];
  const unknown = placeholders.find((placeholder) => !['%h', '%p', '%%'].includes(placeholder));
  if (unknown !== undefined)
    throw new ZkdError(
      'usage',
      `${flag} has the unknown placeholder "${unknown}": use %h, %p, or %% for a percent sign`,
    );
  return placeholders;
}

export function parseCommandRoute(text: string, flag: string): CommandRoute {
  const placeholders = checkPlaceholders(text, flag);
  // Otherwise different addresses would reach the same server, and zkd would report it as several.
  if (!placeholders.includes('%h') || !placeholders.includes('%p')) {
    throw new ZkdError('usage', `${flag} must contain %h for the server's host and %p for its port`, {
      suggestions: [`${flag} 'docker exec -i zk1 nc -v %h %p'`, 'For Kubernetes, use --kube NAMESPACE/NAME instead'],
    });
  }
  return { kind: 'command', text };
}

/** Replaces the placeholders of a shell command. The host must be {@link isPlainHost plain}. */
export function expandCommand(text: string, { host, port }: ServerAddress): string {
  const values: Readonly<Record<string, string>> = { '%h': host, '%p': String(port), '%%': '%' };
  return text.replace(PLACEHOLDER, (placeholder) => values[placeholder] ?? placeholder);
}

/** Returns the shell command of `--exec-via` for one server, to which the caller appends a program. */
export function expandExecVia(text: string, server: ServerAddress): string {
  return addSshOptions(expandCommand(text, server), SSH_COMMAND_OPTIONS);
}

/** Throws `usage` unless a host can be passed to the program of a tunnel. */
export function checkHost(host: string): void {
  if (isPlainHost(host)) return;
  throw invalidValue(
    'Host',
    host,
    'only letters, digits, dots, dashes and underscores for a host in a tunnel or in --exec-via',
  );
}

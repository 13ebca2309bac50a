/** Turns the messages of kubectl into errors. Pure. */
import { ZkdError } from '../../errors.js';
import type { Reason } from '../../reasons.js';
import { summarizeErrorOutput } from '../../runtime/text/error-output.js';
import { linesOf } from '../../runtime/text/lines.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { describeContext, suggestKubectl, type KubeScope } from './scope.js';

/** How kubectl has ended. */
export interface KubectlExit {
  readonly status: number | null;
  readonly stderr: string;
}

const COMMAND_NOT_FOUND = 127;
const FORBIDDEN = /cannot (?<verb>[a-z]+) resource \\?"(?<resource>[\w/]+)\\?"/;
const MISSING_OBJECT = /\b(?<resource>[a-z]+)(?:\.[\w.]{1,253})? "(?<name>[^"]+)" not found/;
const MISSING_CONTEXT = /context "[^"]*" does not exist|context was not found for specified context/;
const UNAUTHORIZED = /must be logged in|\(Unauthorized\)/;
const LOGIN_FAILED = /getting credentials/;
/** The messages of exec, port-forward and logs about a pod that exists, but has no running container. */
const NOT_RUNNING = new RegExp(
  [
    'pod is not running',
    'container not found',
    'container .{0,500} is not running',
    'is not in running state',
    'in a completed pod',
    'does not have a host assigned',
    'is waiting to start',
    'pod does not exist',
    'pod not found',
    'cannot exec in a stopped',
  ].join('|'),
);
/** The API server has responded, but cannot connect to the kubelet, whose URL is in the messages of exec and logs. */
const NODE_UNREACHABLE =
  /(?:error dialing backend|https:\/\/[^/\s]+\/(?:exec|portForward|containerLogs)\/\S+): (?<cause>.*)/;
/** The node has responded, but the command has failed. A container that is just exiting causes many such messages. */
const EXEC_FAILED = /(?:error executing command in container: |(?=command terminated with exit code))(?<cause>.*)/;
/** The start of a line in the log format of kubectl, which login plugins also use. */
const LOG_PREFIX = /^[IWEF]\d{4} \d\d:\d\d:\d\d(?:[^\]]*\] )?/;
/** Notes, and the attempts that kubectl logs before its own summary of an error. */
const LOG_NOISE = /^[IW]\d{4} \d\d:|^E\d{4} .*(?:memcache\.go|"Unhandled Error")/;

/** Returns what kubectl and its login plugin have printed, on one line, or undefined if they have printed nothing. */
export function summarizeKubectlOutput(stderr: string): string | undefined {
  const lines = linesOf(stderr);
  const messages = lines.filter((line) => !LOG_NOISE.test(line));
  const selected = messages.length > 0 ? messages : lines.slice(-1);
  return summarizeErrorOutput(selected.map((line) => line.replace(LOG_PREFIX, '').replace(/^error: /i, '')).join('\n'));
}

/**
 * Returns the error for a failed kubectl. Its reason starts with `kube-` if the failure concerns the object. Otherwise
 * it is `tunnel-failed`, because nothing is then known about the object.
 */
export function toKubectlError(exit: KubectlExit, scope: KubeScope): ZkdError {
  const { stderr } = exit;
  if (exit.status === COMMAND_NOT_FOUND && /kubectl: not found|kubectl: command not found/.test(stderr)) {
    return new ZkdError('usage', 'kubectl is not installed, or not in PATH', {
      suggestions: ['zkd reaches Kubernetes through your kubectl: https://kubernetes.io/docs/tasks/tools/'],
      details: { reason: 'tunnel-failed' },
    });
  }
  const message =
    summarizeKubectlOutput(stderr) ?? `kubectl exited with code ${exit.status ?? 'unknown'} and no message`;
  // A plugin may print anything, such as `profile "prod" not found`, and none of it is about an object.
  if (LOGIN_FAILED.test(stderr)) return unreachableError(message, scope, true);
  if (MISSING_CONTEXT.test(stderr)) {
    return new ZkdError(
      'usage',
      scope.context === undefined
        ? 'The current context of kubectl does not exist'
        : `kubectl has no context "${scope.context}"`,
      {
        suggestions: [cmd`kubectl config get-contexts`],
        details: { reason: 'tunnel-failed' },
      },
    );
  }
  const { verb, resource } = FORBIDDEN.exec(stderr)?.groups ?? {};
  if (verb !== undefined && resource !== undefined) return forbiddenError(verb, resource, stderr, scope);
  if (NOT_RUNNING.test(stderr)) return podError('kube-not-running', message);
  const nodeFailure = findCause(NODE_UNREACHABLE, stderr);
  if (nodeFailure) return podError('kube-node-unreachable', `Kubernetes cannot reach the pod's node (${nodeFailure})`);
  const execFailure = findCause(EXEC_FAILED, stderr);
  if (execFailure) return podError('kube-exec-failed', `Kubernetes cannot run a command in the pod (${execFailure})`);
  const missing = MISSING_OBJECT.exec(stderr)?.[0];
  if (missing !== undefined) return new ZkdError('not-found', missing, { details: { reason: 'kube-not-found' } });
  return unreachableError(message, scope, UNAUTHORIZED.test(stderr));
}

const findCause = (pattern: RegExp, stderr: string): string | undefined =>
  summarizeErrorOutput(pattern.exec(stderr)?.groups?.['cause'] ?? '');

const podError = (reason: Reason, message: string): ZkdError =>
  new ZkdError('zookeeper-unavailable', message, { details: { reason } });

function forbiddenError(verb: string, resource: string, stderr: string, scope: KubeScope): ZkdError {
  // kubectl may report "get" for these, which is only its first attempt. The documented verb is "create".
  const permission = `${/^pods\/(exec|portforward)$/.test(resource) ? 'create' : verb} ${resource}`;
  const where = stderr.includes('at the cluster scope') ? 'all namespaces' : `namespace "${scope.namespace}"`;
  return new ZkdError('denied', `Kubernetes does not allow you to ${permission} in ${where}`, {
    suggestions: [`Ask for a Role with the permission "${permission}"`],
    details: { reason: 'kube-forbidden', permission },
  });
}

export function unreachableError(cause: string, scope: KubeScope, isDenied = false): ZkdError {
  const code = isDenied ? 'denied' : 'zookeeper-unavailable';
  return new ZkdError(code, `kubectl failed in ${describeContext(scope)}: ${cause}`, {
    suggestions: [suggestKubectl(scope, ['get', 'pods'])],
    details: { reason: 'tunnel-failed' },
  });
}

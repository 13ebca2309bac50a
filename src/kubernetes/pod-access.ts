/** Reaches a server that runs in a pod, through kubectl. It changes no object, and writes no file in the pod. */
import type { ChildExit } from '../runtime/process/child-socket.js';
import {
  openFilesThroughShell,
  openProgramShell,
  Unavailable,
  type DataLocation,
  type LogOptions,
  type Scope,
  type ServerAccess,
  type ServerLog,
  type ServerRuntime,
  type Shell,
} from '../server-access/index.js';
import type { Kubectl } from './kubectl.js';
import { readPodLog } from './pod-log.js';
import { readPodRuntime } from './pod-runtime.js';
import { toUnavailable } from './unavailable.js';
import type { ServerPod } from './workload.js';

export class PodAccess implements ServerAccess {
  readonly clientPort: number;

  constructor(
    private readonly kubectl: Kubectl,
    private readonly pod: ServerPod,
  ) {
    this.clientPort = pod.port;
  }

  readRuntime(): Promise<ServerRuntime | Unavailable> {
    return readPodRuntime(this.kubectl, this.pod);
  }

  readLog(options: LogOptions = {}): Promise<ServerLog | Unavailable> {
    return readPodLog(this.kubectl, this.pod, options);
  }

  openShell(scope: Scope): Promise<Shell | Unavailable> {
    const { name, container } = this.pod;
    const program = this.kubectl.start(['exec', '--stdin', name, `--container=${container}`, '--', 'sh']);
    const explainFailure = (exit: ChildExit | undefined): Unavailable =>
      exit ? toUnavailable(this.kubectl.toError(exit)) : new Unavailable('kubectl exec did not respond');
    return openProgramShell({ program, description: `the shell in pod ${name}`, explainFailure }, scope);
  }

  openFiles(roots: readonly string[], scope: Scope): Promise<DataLocation | Unavailable> {
    return openFilesThroughShell(this, roots, scope);
  }
}

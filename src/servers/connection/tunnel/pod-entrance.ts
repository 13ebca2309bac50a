/**
 * The way into one pod. A port-forward is fast, but reaches only the pod's loopback address and needs a permission of
 * its own. The fallback is a relay through `kubectl exec`, which starts a process for each connection.
 */
import type { Socket } from 'node:net';
import { hasReason, type ZkdError } from '../../../errors.js';
import { LostNode, type Kubectl, type ServerPod } from '../../kubernetes/index.js';
import { ChildSocket, type ChildExit } from '../../../runtime/process/child-socket.js';
import type { GuardedProcess } from '../../../runtime/process/guarded-process.js';
import { ServerDownError, type ServerAddress } from '../../../zookeeper/index.js';
import type { Channel } from './carrier.js';
import { explainRelayExit, toConnectionError, withoutEntranceError } from './kube-failures.js';
import { PortForward, type ForwardEnd } from './port-forward.js';
import { OWN_HOSTS, relayCommand } from './relay.js';

/** A lost forward closes its connections like a server does, which must not pass for the end of a response. */
async function explainForwardEnd(forward: PortForward, socket: Socket, error?: Error): Promise<Error | undefined> {
  if (socket.bytesRead === 0 || (await forward.explainEnd(socket)) === 'closed') return error;
  return new Error('the port-forward to its pod was lost');
}

export class PodEntrance {
  readonly #forwards = new Map<number, PortForward>();
  /** The ports at which the relay has reached a server that the port-forward does not reach. */
  readonly #relayedPorts = new Set<number>();
  readonly #programs = new Set<GuardedProcess | PortForward>();
  #forwardDenial: ZkdError | undefined;
  #isClosed = false;

  constructor(
    private readonly kubectl: Kubectl,
    private readonly pod: ServerPod,
    /** Returns whether Kubernetes can reach any pod of the workload. */
    private readonly isAnyPodReachable: () => Promise<boolean>,
  ) {}

  /** Opens a connection to a port of this pod. */
  async openChannel(port: number, mayRetry = true): Promise<Channel> {
    if (this.#isClosed) throw new Error('the tunnel has been closed');
    if (this.#forwardDenial || this.#relayedPorts.has(port)) return this.#relay(port, OWN_HOSTS);
    const forward = this.#forwardTo(port);
    try {
      await this.#throughNode(forward.waitUntilListening());
      const stream = await forward.connect();
      return {
        stream,
        explainEnd: (error) => explainForwardEnd(forward, stream, error),
        reopen: async () => this.#reopen(await forward.explainEnd(stream), port, mayRetry),
      };
    } catch (error) {
      if (!hasReason(error, 'kube-forbidden')) throw await this.#attributeFailure(toConnectionError(error));
      this.#forwardDenial = error as ZkdError;
      return this.openChannel(port);
    }
  }

  /** Opens a connection from this pod to another host. */
  openChannelTo({ host, port }: ServerAddress): Channel {
    return this.#relay(port, [host]);
  }

  /** Rejects unless Kubernetes can reach this pod, whatever the state of its server. */
  async checkReachable(): Promise<void> {
    const { name, container, port } = this.pod;
    try {
      await this.#throughNode(this.#forwardTo(port).waitUntilListening());
    } catch (error) {
      if (!hasReason(error, 'kube-forbidden')) throw error;
      await this.kubectl.read(['exec', name, `--container=${container}`, '--', 'true']);
    }
  }

  /** Waits for an attempt to reach the pod, but rejects as soon as its node is known to be lost. */
  async #throughNode(attempt: Promise<unknown>): Promise<void> {
    const result = await this.kubectl.nodes.unlessLost(this.pod.name, attempt);
    if (result instanceof LostNode) throw new ServerDownError(result.cause);
  }

  /** A lost node or an exiting container affects one server. If no pod is reachable, Kubernetes may be at fault. */
  async #attributeFailure(error: Error): Promise<Error> {
    if (this.#isClosed || !hasReason(error, 'kube-node-unreachable', 'kube-exec-failed')) return error;
    if (await this.isAnyPodReachable()) return new ServerDownError(error.message);
    const lostNode = await this.kubectl.nodes.checkPod(this.pod.name);
    return lostNode ? new ServerDownError(lostNode.cause) : this.kubectl.toTunnelError(error.message);
  }

  #forwardTo(port: number): PortForward {
    const current = this.#forwards.get(port);
    if (current && !current.isBroken) return current;
    if (current) this.#stop(current);
    const forward = new PortForward(this.kubectl, this.pod.name, port);
    this.#forwards.set(port, forward);
    this.#programs.add(forward);
    return forward;
  }

  async #reopen(cause: ForwardEnd, port: number, mayRetry: boolean): Promise<Channel | undefined> {
    if (cause === 'closed' || this.#isClosed) return undefined;
    if (cause === 'broken' && mayRetry) return this.openChannel(port, false);
    const channel = this.#relay(port, OWN_HOSTS);
    if (cause === 'refused') channel.stream.once('response', () => this.#relayedPorts.add(port));
    return channel;
  }

  #relay(port: number, hosts: readonly string[]): Channel {
    const { name, container } = this.pod;
    const command = relayCommand(port, hosts);
    const program = this.kubectl.start(['exec', '--stdin', name, `--container=${container}`, '--', ...command]);
    this.#programs.add(program);
    const stream = new ChildSocket(program.child, (exit) => this.#explainRelayExit(exit));
    stream.once('close', () => this.#stop(program));
    const response = new Promise((resolve) => stream.once('response', resolve).once('close', resolve));
    this.#throughNode(response).catch((error: unknown) => stream.destroy(error as Error));
    return { stream, explainEnd: async (error) => error && this.#attributeFailure(error) };
  }

  #explainRelayExit(exit: ChildExit): Error | undefined {
    const error = explainRelayExit(exit, this.kubectl);
    return hasReason(error, 'kube-forbidden') ? withoutEntranceError(error as ZkdError, this.#forwardDenial) : error;
  }

  #stop(program: GuardedProcess | PortForward): void {
    void program.stop().then(() => this.#programs.delete(program));
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all(Array.from(this.#programs, (program) => program.stop()));
  }
}

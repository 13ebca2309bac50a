/**
 * Sends requests to a swarm manager. Each request has a timeout, because it would hang if the managers have no quorum.
 */
import { hasReason, messageOf, ZkdError } from '../../errors.js';
import { NO_CREDENTIALS } from '../docker/client.js';
import { EngineApiError, isApiError, ignoreApiError } from '../docker/errors.js';
import { cmd } from '../../runtime/text/suggestion.js';
import type { FindCredentials } from '../docker/images.js';
import type { DockerLink } from '../docker/link.js';
import { type DockerRequest } from '../docker/link.js';
import { UNSUPPORTED_CALL } from '../docker/podman.js';
import { formatFilters } from '../docker/resources.js';
import type { ServiceSpec, SwarmService, SwarmTask } from './swarm-json.js';
import { ignoreError } from '../../runtime/ignore-error.js';

export type CallEngine = DockerLink['attempt'];

const MAX_TIMEOUT_MS = 15_000;
/** Healthy managers respond within this time, and a shorter `--timeout` must not make them appear to be down. */
const MIN_TIMEOUT_MS = 1000;

export class SwarmApi {
  /** Sends a request without a timeout. */
  readonly attempt: CallEngine;
  readonly #timeoutMs: number;

  constructor(
    attempt: CallEngine,
    timeoutMs = MAX_TIMEOUT_MS,
    private readonly findCredentials?: FindCredentials,
  ) {
    this.attempt = attempt;
    this.#timeoutMs = Math.max(MIN_TIMEOUT_MS, Math.min(MAX_TIMEOUT_MS, timeoutMs));
  }

  tasks(service: readonly string[]): Promise<SwarmTask[]> {
    return this.request(
      'list tasks',
      (docker) => docker.listTasks({ filters: formatFilters({}, { service }) }) as Promise<SwarmTask[]>,
    );
  }

  async services(...criteria: Parameters<typeof formatFilters>): Promise<SwarmService[]> {
    return (await this.request<unknown>('list services', (docker) =>
      docker.listServices({ filters: formatFilters(...criteria) }),
    )) as SwarmService[];
  }

  async createService(body: Record<string, unknown>): Promise<string> {
    const spec = body as unknown as ServiceSpec;
    const credentials = (await this.#credentialsFor(spec)) ?? NO_CREDENTIALS;
    const service = await this.request(`create service "${spec.Name}"`, (docker) =>
      docker.createService(credentials, body),
    );
    return service.id;
  }

  /** Updates a service. If this user has no registry credentials, the service keeps its existing ones. */
  async updateService({ ID, Version }: SwarmService, spec: ServiceSpec): Promise<void> {
    const credentials = await this.#credentialsFor(spec);
    const next = { ...spec, version: Version.Index };
    await this.request(`update service "${spec.Name}"`, (docker) => {
      // dockerode's types do not declare the overload with credentials.
      const service = docker.getService(ID) as unknown as {
        update(auth: object | undefined, body: object): Promise<unknown>;
      };
      return service.update(credentials, next);
    });
  }

  /** Returns the registry credentials for a service's image. The swarm stores them, and hosts pull with them. */
  async #credentialsFor({ TaskTemplate }: ServiceSpec): Promise<object | undefined> {
    const { Image } = TaskTemplate.ContainerSpec;
    if (Image.startsWith('sha256:')) return undefined;
    const lookup = await this.findCredentials?.(Image);
    return lookup?.credentials ?? undefined;
  }

  /**
   * If `error` says that a host could not pull the image, returns the task template with the image's id instead of its
   * digest. This helps if the host got the image from `docker load`: such an image has no digest, but has the same id
   * as a pulled one. Rethrows any other error.
   */
  async fallBackToImageId<Template extends { readonly ContainerSpec: { readonly Image: string } }>(
    template: Template,
    error: unknown,
  ): Promise<Template> {
    const { Image } = template.ContainerSpec;
    if (!hasReason(error, 'no-such-image') || !Image.includes('@')) throw error;
    const found = await this.request('find the image', (docker) => docker.getImage(Image).inspect()).catch(
      ignoreError('The error of the failed pull is reported instead'),
    );
    if (!found) throw error;
    return { ...template, ContainerSpec: { ...template.ContainerSpec, Image: found.Id } };
  }

  /**
   * Converts an error message from the swarm into a ZkdError, as if the engine had rejected a request with that
   * message.
   */
  toApiError(action: string, message: string): Promise<unknown> {
    return this.attempt(action, () => Promise.reject(new EngineApiError(409, message))).catch(
      (error: unknown) => error,
    );
  }

  /** Removes a service, config or secret. Succeeds if another client has already removed it. */
  async remove(action: string, kind: 'Service' | 'Config' | 'Secret', id: string): Promise<void> {
    await this.request(action, (docker) => ignoreApiError(docker[`get${kind}`](id).remove(), /not found/i));
  }

  async request<T>(action: string, request: DockerRequest<T>): Promise<T> {
    const signal = AbortSignal.timeout(this.#timeoutMs);
    try {
      return await this.attempt(action, (docker) => request(docker.withSignal(signal)).catch(rethrowAsNotManager));
    } catch (error) {
      if (signal.aborted)
        throw noQuorumError(action, `the swarm managers did not respond within ${this.#timeoutMs / 1000} s`, error);
      if (/swarm does not have a leader/i.test(messageOf(error)))
        throw noQuorumError(action, 'the swarm managers have no leader', error);
      throw error;
    }
  }
}

/** Rethrows an error. An engine that does not support the swarm calls is reported as not being a manager. */
const rethrowAsNotManager = (error: unknown): never => {
  throw isApiError(error, UNSUPPORTED_CALL) ? new EngineApiError(503, 'This node is not a swarm manager') : error;
};

const noQuorumError = (action: string, problem: string, cause: unknown): ZkdError =>
  new ZkdError('engine-unavailable', `Cannot ${action}: ${problem}. More than half of them must be running`, {
    cause,
    suggestions: [cmd`docker node ls`, 'Select another manager with --docker-host'],
    details: { reason: 'unreachable' },
  });

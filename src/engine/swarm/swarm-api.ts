/** Requests to a swarm manager. Each has a time limit: without a majority of the managers they would wait for ever. */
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

export type CallEngine = DockerLink['attempt'];

const LONGEST_ANSWER_MS = 15_000;
/** Managers that are well need less, and a shorter `--timeout` must not make them look lost. */
const SHORTEST_ANSWER_MS = 1000;

export class SwarmApi {
  /** Without a time limit. */
  readonly attempt: CallEngine;
  readonly #answerMs: number;

  constructor(
    attempt: CallEngine,
    answerMs = LONGEST_ANSWER_MS,
    private readonly findCredentials?: FindCredentials,
  ) {
    this.attempt = attempt;
    this.#answerMs = Math.max(SHORTEST_ANSWER_MS, Math.min(LONGEST_ANSWER_MS, answerMs));
  }

  tasks(service: readonly string[]): Promise<SwarmTask[]> {
    return this.ask(
      'list tasks',
      (docker) => docker.listTasks({ filters: formatFilters({}, { service }) }) as Promise<SwarmTask[]>,
    );
  }

  async services(...wanted: Parameters<typeof formatFilters>): Promise<SwarmService[]> {
    return (await this.ask<unknown>('list services', (docker) =>
      docker.listServices({ filters: formatFilters(...wanted) }),
    )) as SwarmService[];
  }

  async createService(body: Record<string, unknown>): Promise<string> {
    const spec = body as unknown as ServiceSpec;
    const credentials = (await this.#credentialsFor(spec)) ?? NO_CREDENTIALS;
    return (await this.ask(`create service "${spec.Name}"`, (docker) => docker.createService(credentials, body))).id;
  }

  /** Without credentials of this user, the service keeps those that it has. */
  async updateService({ ID, Version }: SwarmService, spec: ServiceSpec): Promise<void> {
    const credentials = await this.#credentialsFor(spec);
    const next = { ...spec, version: Version.Index };
    await this.ask(`change service "${spec.Name}"`, (docker) => {
      // The library's types lack the form with credentials.
      const service = docker.getService(ID) as unknown as {
        update(auth: object | undefined, body: object): Promise<unknown>;
      };
      return service.update(credentials, next);
    });
  }

  /** The swarm keeps them with the service, and hosts pull with them. */
  async #credentialsFor({
    TaskTemplate: {
      ContainerSpec: { Image },
    },
  }: ServiceSpec): Promise<object | undefined> {
    return Image.startsWith('sha256:') ? undefined : ((await this.findCredentials?.(Image))?.credentials ?? undefined);
  }

  /**
   * For a host that could not pull: the same task with the image's id, the only name that an image which was loaded by
   * hand shares with one that was pulled. Throws any other error again.
   */
  async byImageId<Template extends { readonly ContainerSpec: { readonly Image: string } }>(
    template: Template,
    error: unknown,
  ): Promise<Template> {
    const { Image } = template.ContainerSpec;
    if (!hasReason(error, 'no-such-image') || !Image.includes('@')) throw error;
    const found = await this.ask('find the image', (docker) => docker.getImage(Image).inspect()).catch(() => undefined);
    if (!found) throw error;
    return { ...template, ContainerSpec: { ...template.ContainerSpec, Image: found.Id } };
  }

  /** An error in the swarm's words, as if it had refused a request. */
  refusal(what: string, words: string): Promise<unknown> {
    return this.attempt(what, () => Promise.reject(new EngineApiError(409, words))).catch((error: unknown) => error);
  }

  /** What another zkd has removed in the meantime is removed. */
  async remove(what: string, kind: 'Service' | 'Config' | 'Secret', id: string): Promise<void> {
    await this.ask(what, (docker) => ignoreApiError(docker[`get${kind}`](id).remove(), /not found/i));
  }

  async ask<T>(what: string, request: DockerRequest<T>): Promise<T> {
    const signal = AbortSignal.timeout(this.#answerMs);
    try {
      return await this.attempt(what, (docker) => request(docker.until(signal)).catch(withoutSwarm));
    } catch (error) {
      if (signal.aborted)
        throw noMajority(what, `the managers of the swarm do not answer within ${this.#answerMs / 1000} s`, error);
      throw /swarm does not have a leader/i.test(messageOf(error))
        ? noMajority(what, 'the managers of the swarm have no leader', error)
        : error;
    }
  }
}

/** An engine that has no such calls is no manager either. */
const withoutSwarm = (error: unknown): never => {
  throw isApiError(error, UNSUPPORTED_CALL) ? new EngineApiError(503, 'This node is not a swarm manager') : error;
};

const noMajority = (what: string, why: string, cause: unknown): ZkdError =>
  new ZkdError('engine-unavailable', `Cannot ${what}: ${why}. More than half of them have to run`, {
    cause,
    suggestions: [cmd`docker node ls`, 'Name another manager with --docker-host'],
    details: { reason: 'unreachable' },
  });

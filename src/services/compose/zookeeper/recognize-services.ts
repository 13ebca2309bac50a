/** Recognizes the services that run ZooKeeper by the signs that `--docker` uses, but before they have containers. */
import type { Engine, ImageSummary } from '../../../engine/index.js';
import {
  DEFAULT_CLIENT_PORT,
  hasServerImage,
  startsOtherServer,
  startsServer,
  type ContainerLaunch,
} from '../../../servers/access/index.js';
import type { Compose, Project } from '../project/index.js';

/** The part of a service in the output of `docker compose config` that says what it runs. */
export interface ServiceLaunch {
  readonly entrypoint?: readonly string[] | null;
  readonly command?: readonly string[] | null;
  readonly environment?: Readonly<Record<string, string | null>>;
  readonly ports?: readonly { readonly target: number }[];
  readonly expose?: readonly string[];
}

export interface Candidate {
  readonly name: string;
  readonly reference: string;
  readonly launch: ServiceLaunch;
  /** Undefined if compose has yet to pull or build it. */
  readonly image: Pick<ImageSummary, 'command' | 'env'> | undefined;
}

const SERVER_NAME = /^(?:zookeeper|zoo|zk)(?:[-_]?\d+)?$/i;

/** An inactive service may lack its env file or a dependency. */
const ALL_PROFILES = ['--profile', '*', 'config', '--no-consistency', '--no-env-resolution'];

/** Describes the services of the active profiles, or those of the others. */
export async function readCandidates(
  project: Project,
  profiles: 'active' | 'inactive',
  compose: Compose,
  engine: Engine,
): Promise<Candidate[]> {
  const declared = profiles === 'active' ? project.services : project.inactiveServices;
  if (declared.length === 0) return [];
  const [text, images] = await Promise.all([
    compose.read([...(profiles === 'active' ? ['config'] : ALL_PROFILES), '--format', 'json']),
    Promise.all(declared.map(({ image }) => engine.findImage(image))),
  ]);
  const { services = {} } = JSON.parse(text) as { services?: Record<string, ServiceLaunch> };
  return declared.flatMap(({ name, image, replicas }, index) =>
    replicas === 0 ? [] : { name, reference: image, launch: services[name] ?? {}, image: images[index] },
  );
}

/** A weaker sign counts only if no service has a stronger one, because clients and proxies can have it too. Pure. */
export function selectServers(candidates: readonly Candidate[]): string[] {
  const signs = [launchesServer, isDeclaredAsServer, (each: Candidate) => startsOtherServer(predictLaunch(each))];
  const servers = signs.map((sign) => candidates.filter(sign)).find((matches) => matches.length > 0) ?? [];
  // A member may have a start script of its own.
  const members = candidates.filter((each) => servers.includes(each) || isListedBy(servers, each));
  return members.map(({ name }) => name);
}

function launchesServer(candidate: Candidate): boolean {
  const predicted = predictLaunch(candidate);
  const isCommandUnknown = !candidate.image && predicted.command.length === 0;
  return isCommandUnknown ? hasServerImage(predicted) : startsServer(predicted);
}

export const hasClientPort = (candidate: Candidate): boolean =>
  predictLaunch(candidate).declaredPorts.some(({ port }) => port === DEFAULT_CLIENT_PORT);

/** The port alone is no sign, because a proxy has it too. */
function isDeclaredAsServer(candidate: Candidate): boolean {
  return SERVER_NAME.test(candidate.name) || (hasClientPort(candidate) && hasServerImage(predictLaunch(candidate)));
}

/** Returns whether a server has the service in a list of members, whose entries are `HOST:PORT:PORT`. */
function isListedBy(servers: readonly Candidate[], { name }: Candidate): boolean {
  const entry = new RegExp(`(?<![\\w.-])${RegExp.escape(name)}:\\d+:\\d+`);
  return servers.some(({ launch }) => entry.test(Object.values(launch.environment ?? {}).join(' ')));
}

function predictLaunch({ reference, launch, image }: Candidate): ContainerLaunch {
  const own = [...(launch.entrypoint ?? []), ...(launch.command ?? [])];
  const variables = Object.entries(launch.environment ?? {}).map(([name, value]) => [name, value ?? ''] as const);
  const published = (launch.ports ?? []).map(({ target }) => target);
  const exposed = (launch.expose ?? []).map((port) => Number.parseInt(port, 10));
  return {
    image: reference,
    command: own.length > 0 ? own : (image?.command ?? []),
    env: { ...image?.env, ...Object.fromEntries(variables) },
    declaredPorts: [...published, ...exposed].map((port) => ({ port, protocol: 'tcp', bindings: [] })),
  };
}

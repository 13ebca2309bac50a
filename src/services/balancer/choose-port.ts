/** Chooses the host port for `--publish auto`. A port that the engine chose would change at every restart. */
import { createHash } from 'node:crypto';
import { createPortCheck } from '../../cluster/index.js';
import type { ContainerSummary, Engine } from '../../engine/index.js';
import { hasCode, ZkdError } from '../../errors.js';
import { advice, cmd, type Advice } from '../../runtime/text/suggestion.js';
import { rootFlags } from '../registry/index.js';
import { DEFAULT_ADDRESS, formatPublication, readCreationSettings, type Publication } from './model/settings.js';
import type { Balancer } from './observe.js';
import type { UpRequest } from './up-request.js';

/** The range ends below that of the ensembles, which need adjacent ports when they grow. */
const FIRST_PORT = 15_000;
const PORT_COUNT = 5000;

/**
 * Returns the address and port that the user has requested, if any. For `auto`, that is the balancer's current port, or
 * else a free one. `refused` has the ports that the engine has rejected although they seemed free.
 */
export async function choosePublication(
  request: UpRequest,
  existing: Balancer | undefined,
  engine: Engine,
  refused: readonly number[] = [],
): Promise<Publication | undefined> {
  if (!request.explicit.publish) return undefined;
  const { address, port } = request.explicit.publish;
  if (port !== 'auto') return { address, port };
  const current = existing?.creation.publish?.port;
  if (current !== undefined && !refused.includes(current)) return { address, port: current };
  try {
    return { address, port: await findFreePort(address, request, engine, refused) };
  } catch (error) {
    throw hasCode(error, 'usage') ? otherHostError(address, port, error) : error;
  }
}

async function findFreePort(
  address: string,
  { service, registry }: UpRequest,
  engine: Engine,
  refused: readonly number[],
): Promise<number> {
  const isFree = await createPortCheck(engine, address, (containers) => [...refused, ...listPorts(containers)]);
  // Jobs that start at the same time begin their search at different ports.
  const owner = `${registry.cluster ?? registry.connect} ${service}`;
  const start = createHash('sha256').update(owner).digest().readUInt32BE(0);
  for (let offset = 0; offset < PORT_COUNT; offset += 1) {
    const port = FIRST_PORT + ((start + offset) % PORT_COUNT);
    if (await isFree(port)) return port;
  }
  throw new ZkdError('conflict', `No port between ${FIRST_PORT} and ${FIRST_PORT + PORT_COUNT - 1} is free`, {
    suggestions: ['Run the same command with --publish PORT'],
  });
}

/** Lists the ports of all balancers, because a stopped one will need its port again. */
const listPorts = (containers: readonly ContainerSummary[]): number[] =>
  containers.flatMap((container) => readCreationSettings(container)?.publish?.port ?? []);

/** Suggests the command that moves a balancer from a port that is in use to a free one with the same address. */
export function adviseOnFreePort({ name, creation: { service, registry, publish } }: Balancer): Advice {
  const { cluster, connect, root } = registry;
  const clusterFlag = cluster === null ? [] : ['--cluster', cluster];
  const target = connect === null ? clusterFlag : ['--connect', connect];
  const address = publish?.address ?? DEFAULT_ADDRESS;
  const desired = address === DEFAULT_ADDRESS ? 'auto' : formatPublication({ address, port: 'auto' });
  const command = cmd`zkd lb up ${service} --name ${name} ${target} ${rootFlags(root)} --publish ${desired}`;
  return advice`To move the balancer to a free port: ${command}`;
}

export function otherHostError(address: string, port: number | 'auto', cause: unknown): ZkdError {
  return new ZkdError('usage', `${address} is not an address of the engine's host`, {
    cause,
    suggestions: [cmd`--publish ${port}`],
  });
}

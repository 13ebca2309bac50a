/** What docker compose says of its containers and networks in labels. */
import type { Engine, Labels } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';

const PROJECT_LABEL = 'com.docker.compose.project';

/** `compose run` gives its containers the labels of the service, but they run something else. */
export const isOneOff = (labels: Labels): boolean => labels['com.docker.compose.oneoff']?.toLowerCase() === 'true';

/** The name that a network has in the project of this container. */
export const withProjectPrefix = (network: string, labels: Labels = {}): string =>
  labels[PROJECT_LABEL] ? `${labels[PROJECT_LABEL]}_${network}` : network;

/** Adds the prefix of a project if no network has this name: that of zkd's own container, or the only one possible. */
export async function fullNetworkName(engine: Engine, network: string): Promise<string> {
  const networks = await engine.listNetworks({});
  if (networks.some(({ name }) => name === network)) return network;
  const names = networks
    .filter(({ name, labels }) => name === withProjectPrefix(network, labels))
    .map(({ name }) => name);
  if (names.length < 2) return names[0] ?? network;
  const own = withProjectPrefix(network, (await engine.findOwnContainer())?.labels);
  if (names.includes(own)) return own;
  throw new ZkdError('usage', `Several compose projects have a network "${network}"`, {
    suggestions: names.map((name) => `--network ${name}`),
    details: { networks: names },
  });
}

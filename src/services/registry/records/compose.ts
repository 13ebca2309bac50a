/** Reads the labels that docker compose puts on its containers and networks. */
import { COMPOSE_LABEL, type Engine, type Labels } from '../../../engine/index.js';
import { ZkdError } from '../../../errors.js';
import { cmd } from '../../../runtime/text/suggestion.js';

export const composeProjectOf = (labels: Labels): string | undefined => labels[COMPOSE_LABEL.project];

/** Returns the full name of a network in the compose project that these labels name. */
export const withProjectPrefix = (network: string, labels: Labels = {}): string =>
  labels[COMPOSE_LABEL.project] ? `${labels[COMPOSE_LABEL.project]}_${network}` : network;

/**
 * Returns the full name of a network. If no network has this exact name, adds the prefix of the compose project that
 * has such a network. If several projects have one, uses the project of the container in which zkd runs.
 */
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
    suggestions: names.map((name) => cmd`--network ${name}`),
    details: { networks: names, reason: 'network-not-chosen' },
  });
}

/** The filter with which a user narrows the containers of an agent. It means the same as in `docker ps`. Pure. */
import { COMPOSE_LABEL, type ContainerSummary } from '../../../engine/index.js';
import { invalidValue } from '../../../errors.js';
import { cmd } from '../../../runtime/text/suggestion.js';
import { MIN_ID_LENGTH } from './join-containers.js';
import { SERVICE_LABEL } from './labels.js';
import { describeLostNetwork } from './lost-network.js';

/** The values of `--filter`, sorted and without duplicates. An empty filter matches every container. */
export type ContainerFilter = readonly string[];

const TERM = /^(label=[^=]|network=.|name=.)/;
/** Matches what the regular expressions of Go, which docker uses, and those of JavaScript do not have in common. */
const UNPORTABLE_SYNTAX = /\[:|\(\?(?!:)|\\[ACEPQpz1-9]/;
const NAME_SYNTAX = 'a part of the name, or a regular expression without flags, lookarounds and named classes';

/** Validates one value of `--filter`. Like docker, it accepts the key in any case. */
export function parseFilterTerm(input: string): string {
  const [key, value = ''] = splitPair(input);
  const term = `${key.toLowerCase()}=${value}`;
  if (!TERM.test(term)) throw invalidValue('Filter', input, 'label=KEY, label=KEY=VALUE, network=NAME or name=TEXT');
  if (!hasValidPattern(term)) throw invalidValue('Filter', input, NAME_SYNTAX);
  return term;
}

/** Whether a stored value is one that `--filter` could have had. */
export const isFilterTerm = (term: unknown): boolean =>
  typeof term === 'string' && TERM.test(term) && hasValidPattern(term);

function hasValidPattern(term: string): boolean {
  const [key, value = ''] = splitPair(term);
  return key !== 'name' || (toPattern(value) !== undefined && !UNPORTABLE_SYNTAX.test(value));
}

export const toFilter = (terms: readonly string[]): ContainerFilter => [...new Set(terms)].sort();

export const networkFilter = (networks: readonly string[]): ContainerFilter =>
  toFilter(networks.map((network) => `network=${network}`));

export const projectFilter = (project: string): ContainerFilter => [`label=${COMPOSE_LABEL.project}=${project}`];

export const readFilter = (stored: unknown): ContainerFilter =>
  Array.isArray(stored) ? toFilter(stored.map(String)) : [];

export const isSameFilter = (a: ContainerFilter, b: ContainerFilter): boolean =>
  JSON.stringify(a) === JSON.stringify(b);

export const filterFlags = (filter: ContainerFilter): string[] => filter.flatMap((term) => ['--filter', term]);

export const describeFilter = (filter: ContainerFilter): string =>
  filter.length === 0 ? 'no filter' : String(cmd`${filterFlags(filter)}`);

/** Returns why the filter excludes a container, or undefined if it matches. */
export function findFilterMismatch(container: ContainerSummary, filter: ContainerFilter = []): string | undefined {
  const pairs = filter.map(splitPair);
  // A container needs all of the labels, but only one of the networks and one of the names.
  const isSatisfied = ([key, value = '']: Pair): boolean => {
    if (key === 'label') return hasLabel(container, value);
    return pairs.some(([otherKey, choice = '']) => otherKey === key && matchesChoice(container, key, choice));
  };
  if (pairs.every(isSatisfied)) return undefined;
  return `it does not match the agent's filter (${describeFilter(filter)})`;
}

type Pair = readonly [key: string, value?: string];

function splitPair(text: string): Pair {
  const index = text.indexOf('=');
  return index === -1 ? [text] : [text.slice(0, index), text.slice(index + 1)];
}

function hasLabel({ labels }: ContainerSummary, text: string): boolean {
  const [key, value] = splitPair(text);
  return value === undefined ? Object.hasOwn(labels, key) : labels[key] === value;
}

/** A key from a newer zkd matches nothing, so that no file reaches a container that its agent excludes. */
function matchesChoice(container: ContainerSummary, key: string, value: string): boolean {
  if (key === 'network') return isOnNetwork(container, value);
  const pattern = key === 'name' ? toPattern(value) : undefined;
  return [container.name, `/${container.name}`].some((name) => pattern?.test(name));
}

function isOnNetwork(container: ContainerSummary, network: string): boolean {
  // The loss of its network is a fault that zkd reports, so it must not hide the container.
  const hasLostIt = container.labels[SERVICE_LABEL.network] === network && describeLostNetwork(container) !== undefined;
  const mayBeId = network.length >= MIN_ID_LENGTH;
  return (
    hasLostIt || container.networks.some(({ name, id }) => name === network || (mayBeId && id.startsWith(network)))
  );
}

function toPattern(text: string): RegExp | undefined {
  try {
    return new RegExp(text);
  } catch {
    return undefined;
  }
}

/** The ephemeral znodes of a session, with their roles in locks and elections. */
import { urlDecodePath } from '../../../runtime/text/url-decode.js';
import type { Contender, ElectionState, LockState } from '../../../services/recipes/index.js';
import { contenderName } from '../../../services/recipes/inspect/contender.js';
import { linkTo } from '../address.js';
import { Badge, PathLink, useTruncatedList, type Tone } from '../components.js';
import { quoteName } from './contender-name.js';

const INITIAL_ZNODES = 5;
const INITIAL_CONTENDERS = 100;
const IP_ADDRESS = /^(\d+(\.\d+){3}|([\da-f]*:){2,7}[\da-f]*(%\S+)?)$/;

interface Role {
  readonly label: string;
  readonly tone: Tone;
  /** Lower ranks come first. */
  readonly rank: number;
}

const ROLES = {
  leader: { label: 'leads', tone: 'accent', rank: 0 },
  /** Some recipes use the same znodes for locks and for elections. */
  holderOrLeader: { label: 'leads or holds', tone: 'accent', rank: 1 },
  holder: { label: 'holds', tone: 'good', rank: 2 },
  waiter: { label: 'waits for', tone: 'warn', rank: 3 },
  candidate: { label: 'candidate', tone: 'plain', rank: 4 },
  znode: { label: 'znode', tone: 'plain', rank: 5 },
} as const satisfies Record<string, Role>;

export interface Holding {
  readonly role: Role;
  /** The path of the lock or the election, or else of the znode. */
  readonly path: string;
  /** The name that a contender gives itself, as a suffix. */
  readonly name: string;
}

/**
 * Whether the holder of a lock may be a leader. Every mutex of Curator or Go looks like an election, so its holder
 * needs a name. The IP address that Curator stores by default does not count as one.
 */
function mayLead({ recipe, leader }: ElectionState): boolean {
  if (recipe !== 'curator-selector' && recipe !== 'go-zookeeper-lock') return true;
  const name = leader && contenderName(leader);
  return name !== null && !IP_ADDRESS.test(name);
}

/** Returns what each contender holds or waits for, by the path of its znode. */
export function indexContenders(
  locks: readonly LockState[],
  elections: readonly ElectionState[],
): ReadonlyMap<string, Holding> {
  const holdings = new Map<string, Holding>();
  const add = (contender: Contender, role: Role, path: string): void =>
    void holdings.set(contender.node, { role, path, name: quoteName(contender) });
  for (const { path, leader, candidates } of elections) {
    if (leader) add(leader, ROLES.leader, path);
    for (const candidate of candidates) add(candidate, ROLES.candidate, path);
  }
  const leaders = new Set(elections.filter(mayLead).map(({ leader }) => leader?.node));
  for (const { path, holders, waiters } of locks) {
    for (const holder of holders) add(holder, leaders.has(holder.node) ? ROLES.holderOrLeader : ROLES.holder, path);
    for (const waiter of waiters) add(waiter, ROLES.waiter, path);
  }
  return holdings;
}

/** Returns the holdings for these znodes, ordered by their roles. */
export const listHoldings = (paths: readonly string[], contenders: ReadonlyMap<string, Holding>): Holding[] =>
  paths
    .map((path) => contenders.get(path) ?? { role: ROLES.znode, path, name: '' })
    .sort((a, b) => a.role.rank - b.role.rank);

export const holdsOrLeads = ({ role }: Holding): boolean => role.rank <= ROLES.holder.rank;

export const describeHolding = ({ role, path, name }: Holding): string => `${role.label} ${urlDecodePath(path)}${name}`;

const renderHolding = ({ role, path, name }: Holding) => (
  <p class="holding">
    <Badge tone={role.tone}>{role.label}</Badge>
    {role === ROLES.znode ? (
      <PathLink path={path} />
    ) : (
      <span>
        <a class="mono" href={linkTo('locks', { path })}>
          {path}
        </a>
        {name}
      </span>
    )}
  </p>
);

const describeHiddenLocks = (count: number): string =>
  `${count.toLocaleString('en')} more ${count === 1 ? 'lock' : 'locks'}`;

/** Shows the locks and elections first, and with a much higher limit than other znodes. */
export function Holdings({ holdings }: { readonly holdings: readonly Holding[] }) {
  const contenders = holdings.filter(({ role }) => role !== ROLES.znode);
  const znodes = holdings.filter(({ role }) => role === ROLES.znode);
  const [visibleContenders, moreContenders] = useTruncatedList(contenders, INITIAL_CONTENDERS, describeHiddenLocks);
  const [visibleZnodes, moreZnodes] = useTruncatedList(znodes, Math.max(0, INITIAL_ZNODES - contenders.length));
  if (holdings.length === 0) return <span class="faint">nothing</span>;
  return (
    <>
      {visibleContenders.map(renderHolding)}
      {moreContenders && <p>{moreContenders}</p>}
      {visibleZnodes.map(renderHolding)}
      {moreZnodes}
    </>
  );
}

/** Each session with its container and all that it holds. The page's own are left out. */
import type { Contender } from '../../../recipes/index.js';
import { formatDurationMs } from '../../../runtime/text/quantities.js';
import { linkTo, type Query } from '../address.js';
import { useFeed } from '../live.js';
import {
  Badge,
  Card,
  Empty,
  Filter,
  OwnerLink,
  PathLink,
  SessionLink,
  Table,
  useTruncatedList,
  type Tone,
} from '../components.js';

/** By the path of a contender's znode. */
type Roles = ReadonlyMap<string, { readonly label: string; readonly tone: Tone; readonly path: string }>;

function useRoles(): Roles {
  const [locks = [], elections = []] = [useFeed('locks', '/').data?.locks, useFeed('leaders', '/').data];
  const toEntries = (contenders: readonly Contender[], label: string, tone: Tone, path: string) =>
    contenders.map(({ node }) => [node, { label, tone, path }] as const);
  // A queue that can be both counts as a lock.
  return new Map(
    [
      ...locks.flatMap(({ path, holders, waiters }) => [
        ...toEntries(holders, 'holds', 'good', path),
        ...toEntries(waiters, 'waits for', 'warn', path),
      ]),
      ...elections.flatMap(({ path, leader, candidates }) => [
        ...toEntries(leader ? [leader] : [], 'leads', 'accent', path),
        ...toEntries(candidates, 'stands by', 'plain', path),
      ]),
    ].reverse(),
  );
}

function EphemeralPaths({ paths, roles }: { readonly paths: readonly string[]; readonly roles: Roles }) {
  const [visible, moreButton] = useTruncatedList(paths, 5);
  const renderPath = (path: string) => {
    const role = roles.get(path);
    return (
      <p class="holding">
        <Badge tone={role?.tone ?? 'plain'}>{role?.label ?? 'znode'}</Badge>
        {role ? (
          <a class="mono" href={linkTo('locks', { path: role.path })}>
            {role.path}
          </a>
        ) : (
          <PathLink path={path} />
        )}
      </p>
    );
  };
  return paths.length === 0 ? (
    <span class="faint">nothing</span>
  ) : (
    <>
      {visible.map(renderPath)}
      {moreButton}
    </>
  );
}

export function Sessions({ query: { id, container } }: { readonly query: Query }) {
  const roles = useRoles();
  return (
    <>
      <Filter view="sessions" text={id ?? container} />
      <Card title="Sessions" feed={useFeed('sessions')}>
        {(all) => (
          <Table
            rows={all.filter(
              (session) =>
                (id ?? session.id) === session.id &&
                (container === undefined || container === session.owner.container?.name),
            )}
            empty={
              <Empty>
                The servers list no {(id ?? container) ? 'such' : 'other'} session. A client shows here as soon as it
                connects.
              </Empty>
            }
            columns={{
              Session: (session) => (
                <>
                  <SessionLink id={session.id} />
                  <p>
                    <small>{session.address}</small>
                  </p>
                </>
              ),
              Owner: ({ owner, containerGone }) => (
                <>
                  <OwnerLink owner={owner} /> {containerGone && <Badge tone="bad">container gone</Badge>}{' '}
                  <p>
                    <small>
                      {owner.container?.image}{' '}
                      {owner.container?.service && (
                        <a href={linkTo('services', { service: owner.container.service })}>· its service</a>
                      )}
                    </small>
                  </p>
                </>
              ),
              Member: ({ member }) => member,
              Timeout: ({ timeoutMs }) => timeoutMs && formatDurationMs(timeoutMs),
              Holds: ({ paths }) => (paths ? <EphemeralPaths paths={paths} roles={roles} /> : 'unknown'),
            }}
          />
        )}
      </Card>
    </>
  );
}

/** The deadlocks on the overview. */
import { formatCount } from '../../../runtime/text/plural.js';
import type { DataOf } from '../../protocol.js';
import { linkTo } from '../address.js';
import { Badge, Card, formatTime } from '../components.js';
import { NotLive, NotSearched } from './tree-search.js';
import { useSearch } from './use-search.js';
import { DeadlockAlerts } from './wait-graph.js';

function SearchResult({ time, lockCount, locks, deadlocks, hasChanged }: NonNullable<DataOf<'deadlocks'>['search']>) {
  if (hasChanged)
    return (
      <p class="summary">
        A client has left a deadlock that zkd found at {formatTime(time)}. The next search shows whether any remains.
      </p>
    );
  return (
    <>
      <DeadlockAlerts locks={locks} deadlocks={deadlocks} />
      <p class="summary">
        {deadlocks.length === 0 && <Badge tone="good">none found</Badge>} zkd checked{' '}
        <a href={linkTo('locks')}>{formatCount(lockCount, 'lock')}</a> at {formatTime(time)}.
      </p>
    </>
  );
}

export function DeadlocksCard() {
  const { feed, request } = useSearch('deadlocks', {
    argumentOf: (requestCount) => (requestCount === 0 ? '' : String(requestCount)),
    hasEnded: ({ search }) => search?.isLive === false,
  });
  return (
    <Card title="Deadlocks" feed={feed}>
      {({ search, nodeCount }) =>
        search ? (
          <>
            {!search.isLive && <NotLive time={search.time} onRequest={request} />}
            <SearchResult {...search} />
          </>
        ) : (
          <NotSearched nodeCount={nodeCount} onRequest={request} />
        )
      }
    </Card>
  );
}

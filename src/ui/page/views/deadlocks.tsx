/** The deadlocks on the overview. */
import { useState } from 'preact/hooks';
import { formatCount } from '../../../runtime/text/plural.js';
import type { DataOf } from '../../protocol.js';
import { linkTo } from '../address.js';
import { Badge, Card, formatTime } from '../components.js';
import { useFeed } from '../live.js';
import { NotSearched } from './tree-search.js';
import { DeadlockAlerts } from './wait-graph.js';

function SearchResult({ time, lockCount, locks, deadlocks }: NonNullable<DataOf<'deadlocks'>['search']>) {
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
  const [isRequested, setRequested] = useState(false);
  return (
    <Card title="Deadlocks" feed={useFeed('deadlocks', isRequested ? 'requested' : '')}>
      {({ search, nodeCount }) =>
        search ? (
          <SearchResult {...search} />
        ) : (
          <NotSearched nodeCount={nodeCount} onRequest={() => setRequested(true)} />
        )
      }
    </Card>
  );
}

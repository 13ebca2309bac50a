/** The deadlocks on the overview. */
import { useState } from 'preact/hooks';
import { formatCount } from '../../../runtime/text/plural.js';
import type { DataOf } from '../../protocol.js';
import { linkTo } from '../address.js';
import { Badge, Card, formatTime } from '../components.js';
import { useFeed } from '../live.js';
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
  const renderLargeTree = (nodeCount: number | null) => (
    <p class="summary">
      <Badge>not searched</Badge> A search reads{' '}
      {nodeCount === null ? 'the whole tree' : `all ${nodeCount.toLocaleString('en')} znodes`}.{' '}
      <button onClick={() => setRequested(true)}>Search now</button>
    </p>
  );
  return (
    <Card title="Deadlocks" feed={useFeed('deadlocks', isRequested ? 'requested' : '')}>
      {({ search, nodeCount }) => (search ? <SearchResult {...search} /> : renderLargeTree(nodeCount))}
    </Card>
  );
}

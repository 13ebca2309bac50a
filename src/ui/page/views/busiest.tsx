/** The busiest clients and top-level paths of the last interval. */
import { formatLastOperation } from '../../../cli/render/sessions/operation.js';
import { describeOwner } from '../../../cli/render/sessions/owner.js';
import type { PathLoad, SessionLoad } from '../../../operations/top/index.js';
import { Card, Empty, formatNumber, numberColumn, OwnerLink, pathColumn, SessionLink, Table } from '../components.js';
import { useFeed } from '../live.js';

const NOT_MEASURED = <Empty>The servers have not reported these metrics. The notes above the charts say why.</Empty>;

const renderClient = (session: SessionLoad) => (
  <>
    <p>
      <OwnerLink owner={session.owner} />
    </p>
    <small>
      <SessionLink id={session.id} />
    </small>
  </>
);

export function Busiest() {
  const load = useFeed('load');
  return (
    <div class="pair">
      <Card title="Busiest clients" feed={load}>
        {({ sessions }) => (
          <Table<SessionLoad>
            rows={sessions ?? []}
            empty={sessions ? <Empty>No other client has sent a request in the last interval.</Empty> : NOT_MEASURED}
            columns={{
              Client: { value: (session) => `${describeOwner(session.owner)} ${session.id}`, render: renderClient },
              Member: ({ member }) => member,
              'Requests/s': numberColumn(({ requestsPerSecond }) => requestsPerSecond, formatNumber),
              'Last request': formatLastOperation,
            }}
          />
        )}
      </Card>
      <Card title="Busiest paths" feed={load}>
        {({ paths }) => (
          <Table<PathLoad>
            rows={paths ?? []}
            empty={paths ? <Empty>No znode was read or written in the last interval.</Empty> : NOT_MEASURED}
            columns={{
              Path: pathColumn(({ path }) => path),
              'Reads/s': numberColumn(({ readsPerSecond }) => readsPerSecond, formatNumber),
              'Writes/s': numberColumn(({ writesPerSecond }) => writesPerSecond, formatNumber),
              'KB/s': numberColumn(
                (path) => (path.readBytesPerSecond + path.writtenBytesPerSecond) / 1024,
                formatNumber,
              ),
            }}
          />
        )}
      </Card>
    </div>
  );
}

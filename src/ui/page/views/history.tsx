/** The history of a znode. */
import { Badge, Card, Empty, formatTime, OwnerLink, SessionLink, Table } from '../components.js';
import { useFeed } from '../live.js';

export const History = ({ path }: { readonly path: string }) => (
  <Card title="History" feed={useFeed('history', path)}>
    {(entries) => (
      <Table
        rows={entries}
        empty={<Empty>The remaining transaction logs contain no changes to this znode.</Empty>}
        columns={{
          Time: ({ time }) => formatTime(time),
          Change: ({ type }) => <Badge tone={type === 'deleted' ? 'bad' : 'plain'}>{type}</Badge>,
          zxid: ({ zxid }) => <code>{zxid}</code>,
          Bytes: ({ sizeBytes }) => sizeBytes,
          By: ({ owner, session }) => (owner ? <OwnerLink owner={owner} /> : <SessionLink id={session} />),
        }}
      />
    )}
  </Card>
);

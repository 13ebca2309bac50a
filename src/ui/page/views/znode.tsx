/** The details of one znode: its data, stat, ACL, owner and history. */
import { useState } from 'preact/hooks';
import { escapeLine } from '../../../runtime/text/encode-text.js';
import { parentPath } from '../../../zookeeper/paths.js';
import { linkTo } from '../address.js';
import { useFeed, useConnection } from '../live.js';
import { Badge, Card, Empty, formatTime, OwnerLink, SessionLink, Table } from '../components.js';
import { Editor, isEditable, type Change, type ZnodeData } from './editor.js';

const FORMAT_LABELS = { json: 'JSON', text: 'Text', hex: 'Hex' } as const;

function Content({ node, format }: { readonly node: ZnodeData; readonly format: keyof typeof FORMAT_LABELS }) {
  if (node.stat.dataLength === 0) return <Empty>This znode has no data.</Empty>;
  if (node.content) return <pre tabIndex={0}>{node.content[format]}</pre>;
  return (
    <Empty>
      The data is hidden, because this znode or one of its parents is not readable by everyone. To see it, start zkd
      with <code>--show-secrets</code>.
    </Empty>
  );
}

interface DataPanelProps {
  readonly node: ZnodeData;
  /** Opens the editor. It is undefined if the web UI is read-only. */
  readonly onChange: ((kind: Change['kind']) => void) | undefined;
}

function DataPanel({ node, onChange }: DataPanelProps) {
  const { content, stat } = node;
  const [selected, setSelected] = useState('');
  const formats = (['json', 'text', 'hex'] as const).filter((candidate) => typeof content?.[candidate] === 'string');
  const format = formats.find((candidate) => candidate === selected) ?? formats[0] ?? 'hex';
  return (
    <>
      <div class="tools">
        <span class="choice">
          {formats.map((candidate) => (
            <button aria-pressed={candidate === format} onClick={() => setSelected(candidate)}>
              {FORMAT_LABELS[candidate]}
            </button>
          ))}
        </span>
        {content?.isCompressed && <Badge>compressed</Badge>}
        {onChange && (
          <>
            <button disabled={!isEditable(node)} onClick={() => onChange('set')}>
              Edit
            </button>
            <button disabled={stat.kind === 'ephemeral'} onClick={() => onChange('create')}>
              New child
            </button>
            <button
              disabled={stat.numChildren > 0}
              title="Only a znode without children can be removed"
              onClick={() => onChange('remove')}
            >
              Remove
            </button>
          </>
        )}
      </div>
      <Content node={node} format={format} />
    </>
  );
}

function Metadata({ path, node: { stat, acl, owner } }: { readonly path: string; readonly node: ZnodeData }) {
  const fields = {
    Kind: `${stat.kind}${stat.ttlMs === null ? '' : `, ${stat.ttlMs} ms`}`,
    ...(owner && {
      Owner: (
        <>
          <OwnerLink owner={owner} /> · <SessionLink id={stat.ephemeralOwner} /> ·{' '}
          <a href={linkTo('locks', { path: parentPath(path) ?? '/' })}>locks here</a>
        </>
      ),
    }),
    Size: `${stat.dataLength.toLocaleString('en')} bytes`,
    Children: (
      <>
        {stat.numChildren.toLocaleString('en')} <code class="faint">{stat.pzxid}</code>
      </>
    ),
    Created: (
      <>
        {formatTime(stat.ctime)} <code class="faint">{stat.czxid}</code>
      </>
    ),
    Changed: (
      <>
        {formatTime(stat.mtime)} <code class="faint">{stat.mzxid}</code>
      </>
    ),
    Versions: `data ${stat.version}, children ${stat.cversion}, ACL ${stat.aversion}`,
    ACL: acl.map((entry) => <p class="mono">{entry}</p>),
  };
  return (
    <dl class="facts">
      {Object.entries(fields).map(([name, value]) => (
        <>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </>
      ))}
    </dl>
  );
}

const History = ({ path }: { readonly path: string }) => (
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

export function Znode({ path }: { readonly path: string }) {
  const feed = useFeed('node', path);
  const { greeting } = useConnection();
  const [change, setChange] = useState<Change>();
  const [showsHistory, setShowsHistory] = useState(false);
  const body = (node: ZnodeData | null) => {
    if (change) return <Editor {...change} path={path} current={node} onClose={() => setChange(undefined)} />;
    if (!node) return <Empty>This znode does not exist. It appears here as soon as it is created.</Empty>;
    return (
      <>
        <DataPanel node={node} onChange={greeting?.mayWrite ? (kind) => setChange({ kind, read: node }) : undefined} />
        <Metadata path={path} node={node} />
      </>
    );
  };
  return (
    <>
      <Card title={<code>{escapeLine(path)}</code>} feed={feed}>
        {body}
      </Card>
      {showsHistory && <History path={path} />}
      {greeting?.isManaged && (
        <p>
          <button onClick={() => setShowsHistory(!showsHistory)}>
            {showsHistory ? 'Hide history' : 'Show history'}
          </button>
        </p>
      )}
    </>
  );
}

/** The details of one znode: its data, stat, ACL, owner and history. */
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { parentPath } from '../../../zookeeper/paths.js';
import { linkTo } from '../address.js';
import { Button, Card, Empty, formatTime, OwnerLink, SessionLink } from '../components.js';
import { findEditObstacle, type ZnodeData } from '../editor/content.js';
import { DataPanel, useEncoding } from '../editor/data-panel.js';
import type { Encoding } from '../editor/encodings.js';
import type { EditorProps } from '../editor/use-draft.js';
import { useFeed, useConnection } from '../live.js';
import { Actions, FileActions, ImportButton } from './actions.js';
import { Breadcrumbs } from './breadcrumbs.js';
import { Editor } from './editor.js';
import { History } from './history.js';

type Edit = Pick<EditorProps, 'read' | 'encoding'>;

interface EditButtonsProps {
  readonly node: ZnodeData;
  readonly encoding: Encoding;
  readonly onEdit: (edit: Edit) => void;
}

function EditButtons({ node, encoding, onEdit }: EditButtonsProps) {
  const editObstacle = useMemo(() => findEditObstacle(node.content, encoding), [node.content, encoding]);
  const childObstacle = node.stat.kind === 'ephemeral' ? 'An ephemeral znode cannot have children' : undefined;
  return (
    <>
      <Button disabledReason={editObstacle} onClick={() => onEdit({ read: node, encoding })}>
        Edit
      </Button>
      <Button disabledReason={childObstacle} onClick={() => onEdit({ read: null, encoding: 'UTF-8' })}>
        New child
      </Button>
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
        {stat.numChildren.toLocaleString('en')} <code class="faint">pzxid {stat.pzxid}</code>
      </>
    ),
    Created: (
      <>
        {formatTime(stat.ctime)} <code class="faint">czxid {stat.czxid}</code>
      </>
    ),
    Changed: (
      <>
        {formatTime(stat.mtime)} <code class="faint">mzxid {stat.mzxid}</code>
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

/** Returns a reference for an element that takes the focus when the editor closes, which would otherwise lose it. */
function useFocusAfterEdit(isEditing: boolean) {
  const element = useRef<HTMLDivElement>(null);
  const wasEditing = useRef(false);
  useLayoutEffect(() => {
    if (wasEditing.current && !isEditing) element.current?.querySelector<HTMLElement>('.actions button')?.focus();
    wasEditing.current = isEditing;
  }, [isEditing]);
  return element;
}

export function Znode({ path }: { readonly path: string }) {
  const feed = useFeed('node', path);
  const { greeting } = useConnection();
  const [edit, setEdit] = useState<Edit>();
  const [encoding, setEncoding] = useEncoding(feed.data?.content);
  const details = useFocusAfterEdit(edit !== undefined);
  const body = (node: ZnodeData | null) => {
    if (edit) return <Editor {...edit} path={path} current={node} onClose={() => setEdit(undefined)} />;
    if (!node)
      return (
        <>
          <Empty>This znode does not exist. It appears here as soon as it is created.</Empty>
          <div class="tools file-tools">
            <ImportButton path={path} />
          </div>
        </>
      );
    return (
      <div ref={details}>
        <DataPanel node={node} encoding={encoding} onEncoding={setEncoding}>
          {greeting?.mayWrite && <EditButtons node={node} encoding={encoding} onEdit={setEdit} />}
          <Actions path={path} node={node} />
        </DataPanel>
        <FileActions path={path} node={node} />
        <Metadata path={path} node={node} />
      </div>
    );
  };
  return (
    <>
      <Card title={<Breadcrumbs path={path} />} feed={feed}>
        {body}
      </Card>
      <History path={path} />
    </>
  );
}

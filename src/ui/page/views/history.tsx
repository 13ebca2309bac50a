/** The history of a znode: each change as a diff, with a button that undoes it. */
import { useState } from 'preact/hooks';
import { escapeLine } from '../../../runtime/text/encode-text.js';
import { formatCount } from '../../../runtime/text/plural.js';
import type { DataOf } from '../../protocol.js';
import { Badge, Button, Card, Empty, formatTime, OwnerLink, PathLink, useTruncatedList } from '../components.js';
import { Diff } from '../diff.js';
import { useFeed } from '../live.js';
import { openChangeDialog } from './change-dialog.js';
import { useReadOnlyReason } from './use-change.js';
import { ValueDiff } from './value-diff.js';

type HistoryData = DataOf<'history'>;
type Change = HistoryData['changes'][number];

const INITIAL_CHANGES = 10;
const OPEN_ACL = 'world:anyone:cdrwa';
const TONES = { created: 'good', changed: 'accent', acl: 'warn', deleted: 'bad' } as const;
const CAUSES = { transaction: 'in a transaction', 'session-end': 'with its session', expiry: 'expired' } as const;

function findObstacle({ type, isEphemeral, createsEphemeral, data, acl }: Change, exists: boolean): string | false {
  if (createsEphemeral) return 'This transaction also created an ephemeral znode, as an election does';
  if (type === 'deleted') return isEphemeral && 'An ephemeral znode belongs to its session, and cannot be restored';
  const isKnown = type === 'acl' ? acl?.before !== undefined : data?.before?.state !== 'unknown';
  if (!isKnown) return 'The files do not have the state before this change';
  return !exists && 'The znode does not exist. Undo its deletion first';
}

function UndoButton({ change, exists }: { readonly change: Change; readonly exists: boolean }) {
  const readOnly = useReadOnlyReason();
  const { type, path, id } = change;
  if (type === 'created') return null;
  const labels = { changed: 'Restore old data', acl: 'Restore old ACL', deleted: 'Undo deletion' };
  return (
    <Button
      disabledReason={readOnly ?? findObstacle(change, exists)}
      onClick={() => openChangeDialog({ kind: type === 'deleted' ? 'restore' : 'revert', path, change: id })}
    >
      {labels[type]}
    </Button>
  );
}

function Author({ change: { session, owner, isOwn } }: { readonly change: Change }) {
  if (session === '0x0') return <>the servers</>;
  return (
    <>
      {isOwn ? 'this web UI, ' : owner && [<OwnerLink owner={owner} />, ', ']}
      session <code>{session}</code>
    </>
  );
}

function AclChange({ change: { type, acl } }: { readonly change: Change }) {
  if (!acl || (type === 'created' && acl.after.join() === OPEN_ACL)) return null;
  const { before, after } = acl;
  const toText = (entries: readonly string[]): string => entries.map((entry) => `${entry}\n`).join('');
  if (before && before.join() !== after.join()) return <Diff before={toText(before)} after={toText(after)} />;
  return (
    <p class="faint">
      ACL: <code>{escapeLine(after.join(', '))}</code>
      {before && ' (unchanged, or only a hidden hash has changed)'}
    </p>
  );
}

function Entry({ change, path, exists }: { readonly change: Change; readonly path: string; readonly exists: boolean }) {
  const { type, time, zxid, cause, deletedCount, data } = change;
  return (
    <li>
      <div class="heading">
        <div>
          <p>
            <Badge tone={TONES[type]}>{type === 'acl' ? 'ACL' : type}</Badge>{' '}
            <time class="nowrap">{formatTime(time)}</time> {change.path !== path && <PathLink path={change.path} />}
            {deletedCount > 1 && ` with ${formatCount(deletedCount - 1, 'znode')} below it`}
          </p>
          <small>
            By <Author change={change} /> · zxid <code>{zxid}</code>
            {cause && ` · ${CAUSES[cause]}`}
          </small>
        </div>
        <UndoButton change={change} exists={exists} />
      </div>
      {data && <ValueDiff {...data} />}
      <AclChange change={change} />
    </li>
  );
}

function Changes({ path, history }: { readonly path: string; readonly history: HistoryData }) {
  const { changes, exists, since, isTruncated } = history;
  const [visible, moreButton] = useTruncatedList(changes, INITIAL_CHANGES);
  const reach = since === null ? 'The logs are empty.' : `The logs start at ${formatTime(since)}.`;
  if (changes.length === 0) return <Empty>The transaction logs have no changes of this znode. {reach}</Empty>;
  return (
    <div class="history">
      <ol>
        {visible.map((change) => (
          <Entry key={change.id} change={change} path={path} exists={exists} />
        ))}
      </ol>
      {moreButton}
      {visible.length === changes.length && (
        <p class="faint">{isTruncated ? 'Older changes are left out. The command lists all.' : reach}</p>
      )}
    </div>
  );
}

const LiveHistory = ({ path }: { readonly path: string }) => (
  <Card title="History" feed={useFeed('history', path)}>
    {(history) => <Changes path={path} history={history} />}
  </Card>
);

/** Reading the logs is costly, so it starts only when the user asks for the history of this znode. */
export function History({ path }: { readonly path: string }) {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <p>
        <Button onClick={() => setOpen(!isOpen)}>{isOpen ? 'Hide history' : 'Show history'}</Button>
      </p>
      {isOpen && <LiveHistory path={path} />}
    </>
  );
}

/** Formats the past changes of znodes. */
import type { HistoryEntry } from '../../../operations/history/index.js';
import type { Owner, Owners } from '../../../servers/sessions/index.js';
import { formatAclEntry, isOpenAcl, NULL_DATA } from '../../../zookeeper/index.js';
import type { Style } from '../../terminal/style.js';
import { changeLabel } from '../common/change-colours.js';
import { describeOwner } from '../sessions/owner.js';
import { dataDocument, type DataDocument } from '../znode/znode.js';
import { formatCount } from '../../../runtime/text/plural.js';

export interface HistoryDocument extends Omit<HistoryEntry, 'data' | 'declared'>, Partial<DataDocument> {
  readonly sizeBytes: number | null;
  readonly owner: Owner | null;
  /** Whether the client wrote null, in which case `data` is empty. Present only together with `data`. */
  readonly isNull?: boolean;
}

/** Returns the client that has made a change, if its session is still open or has described itself. */
export function ownerOfChange(
  { session, declared }: Pick<HistoryEntry, 'session' | 'declared'>,
  owners: Owners | undefined,
): Owner | null {
  if (owners?.view.connections.has(session)) return owners.of(session, declared);
  return (
    declared && {
      address: null,
      member: null,
      container: null,
      pod: null,
      certainty: 'declared',
      cause: null,
      declared,
    }
  );
}

/** Returns the JSON document of a change. `owners` identifies the clients of the sessions that are still open. */
export function historyDocument(entry: HistoryEntry, withData: boolean, owners: Owners | undefined): HistoryDocument {
  const { time, zxid, session, type, path, cause, kind, data } = entry;
  const owner = ownerOfChange(entry, owners);
  // An ACL can contain the hash of a password.
  const acl = withData ? entry.acl : null;
  const document = { time, zxid, session, type, path, cause, kind, sizeBytes: data?.length ?? null, acl, owner };
  return withData && data ? { ...document, ...dataDocument(data), isNull: data === NULL_DATA } : document;
}

const CAUSES = { transaction: 'in a transaction', 'session-end': 'with its session', expiry: 'expired' } as const;

export function renderHistory(document: HistoryDocument, style: Style): string {
  const { time, zxid, type, path } = document;
  const details = style.faint(listDetails(document, describeAuthor(document)).join(', '));
  return `${style.faint(time)} ${zxid} ${changeLabel(type, 7, style)} ${path}  ${details}${formatData(document)}`;
}

/** Returns a function that formats consecutive changes for a terminal. It repeats neither the date nor the session. */
export function createHistoryRenderer(style: Style): (document: HistoryDocument) => string[] {
  let previous = { date: '', author: '' };
  return (document) => {
    const { time, zxid, type, path, cause } = document;
    const [date = '', timeOfDay = ''] = time.split(/[T.]/);
    const author = describeAuthor(document);
    const shownAuthor = author !== '' && author === previous.author ? 'same session' : author;
    const heading = date === previous.date ? [] : [style.strong(`${date} (UTC)`)];
    previous = { date, author };
    // The changes of a transaction can be recognized by their common zxid.
    const details = listDetails({ ...document, cause: cause === 'transaction' ? null : cause }, shownAuthor);
    const summary = `${timeOfDay} ${changeLabel(type, 7, style)} ${path}`;
    return [...heading, `${summary}  ${style.faint([zxid, ...details].join(', '))}${formatData(document)}`];
  };
}

function describeAuthor({ session, owner }: HistoryDocument): string {
  if (session === '0x0') return '';
  return owner ? `session ${session} of ${describeOwner(owner)}` : `session ${session}`;
}

function listDetails({ type, cause, kind, sizeBytes, acl, isNull }: HistoryDocument, author: string): string[] {
  const details: string[] = [];
  if (isNull) details.push('null data');
  else if (sizeBytes !== null) details.push(formatCount(sizeBytes, 'byte'));
  if (kind && kind !== 'persistent') details.push(kind);
  if (cause) details.push(CAUSES[cause]);
  if (author !== '') details.push(author);
  if (acl?.length && (type === 'acl' || !isOpenAcl(acl))) details.push(acl.map(formatAclEntry).join());
  return details;
}

function formatData({ data, base64 }: HistoryDocument): string {
  if (base64) return `  base64:${base64}`;
  return data ? `  ${data}` : '';
}

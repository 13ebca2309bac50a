/** Formats the past changes of znodes. */
import type { HistoryEntry } from '../../operations/history/index.js';
import type { Owner, Owners } from '../../servers/sessions/index.js';
import { formatAclEntry, isOpenAcl, NULL_DATA } from '../../zookeeper/index.js';
import type { Style } from '../terminal/style.js';
import { changeLabel } from './change-colours.js';
import { describeOwner } from './owner.js';
import { dataDocument, type DataDocument } from './znode.js';
import { formatCount } from '../../runtime/text/plural.js';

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
  const details = style.faint(listDetails(document).join(', '));
  return `${style.faint(time)} ${zxid} ${changeLabel(type, 7, style)} ${path}  ${details}${formatData(document)}`;
}

function listDetails({ session, type, cause, kind, sizeBytes, acl, owner, isNull }: HistoryDocument): string[] {
  const details: string[] = [];
  if (isNull) details.push('null data');
  else if (sizeBytes !== null) details.push(formatCount(sizeBytes, 'byte'));
  if (kind && kind !== 'persistent') details.push(kind);
  if (cause) details.push(CAUSES[cause]);
  if (session !== '0x0') details.push(owner ? `session ${session} of ${describeOwner(owner)}` : `session ${session}`);
  if (acl?.length && (type === 'acl' || !isOpenAcl(acl))) details.push(acl.map(formatAclEntry).join());
  return details;
}

function formatData({ data, base64 }: HistoryDocument): string {
  if (base64) return `  base64:${base64}`;
  return data ? `  ${data}` : '';
}

/** The buttons that change a whole tree. */
import type { ChangeRequest } from '../../changes/plan.js';
import type { DataOf } from '../../protocol.js';
import { Button } from '../components.js';
import { openChangeDialog } from './change-dialog.js';
import { useReadOnlyReason } from './use-change.js';

export function Actions({ path, node }: { readonly path: string; readonly node: NonNullable<DataOf<'node'>> }) {
  const readOnly = useReadOnlyReason();
  const ifRoot = (verb: string) => path === '/' && `The root cannot be ${verb}`;
  const ifEphemeral = (verb: string) =>
    node.stat.kind === 'ephemeral' && `An ephemeral znode belongs to its session, and cannot be ${verb}`;
  const button = (label: string, request: ChangeRequest, reason?: string | false) => (
    <Button disabledReason={readOnly ?? reason} onClick={() => openChangeDialog(request)}>
      {label}
    </Button>
  );
  return (
    <>
      {button('Edit ACL', { kind: 'acl', path, acl: node.acl.join('\n'), recursive: false })}
      {button('Copy', { kind: 'copy', path, to: `${path}-copy` }, ifRoot('copied') || ifEphemeral('copied'))}
      {button('Move', { kind: 'move', path, to: path }, ifRoot('moved') || ifEphemeral('moved'))}
      {button('Delete', { kind: 'delete', path }, ifRoot('deleted'))}
    </>
  );
}

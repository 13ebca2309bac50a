/** The buttons that open a dialog for a znode or its tree. */
import type { ChangeRequest } from '../../changes/plan.js';
import type { DataOf } from '../../protocol.js';
import { Button } from '../components.js';
import { openChangeDialog } from './change-dialog.js';
import { openDownloadDialog } from './download-dialog.js';
import { useReadOnlyReason } from './use-change.js';

interface ActionsProps {
  readonly path: string;
  readonly node: NonNullable<DataOf<'node'>>;
}

interface ChangeButtonProps {
  readonly label: string;
  readonly request: ChangeRequest;
  readonly disabledReason?: string | false;
}

function ChangeButton({ label, request, disabledReason }: ChangeButtonProps) {
  return (
    <Button disabledReason={useReadOnlyReason() ?? disabledReason} onClick={() => openChangeDialog(request)}>
      {label}
    </Button>
  );
}

const ifEphemeral = ({ stat }: ActionsProps['node'], verb: string): string | false =>
  stat.kind === 'ephemeral' && `An ephemeral znode belongs to its session, and cannot be ${verb}`;

export const ImportButton = ({ path }: Pick<ActionsProps, 'path'>) => (
  <ChangeButton label="Import" request={{ kind: 'import', path, file: undefined }} />
);

export function Actions({ path, node }: ActionsProps) {
  const ifRoot = (verb: string) => path === '/' && `The root cannot be ${verb}`;
  const findObstacle = (verb: string) => ifRoot(verb) || ifEphemeral(node, verb);
  return (
    <>
      <ChangeButton label="Edit ACL" request={{ kind: 'acl', path, acl: node.acl.join('\n'), recursive: false }} />
      <ChangeButton
        label="Copy"
        request={{ kind: 'copy', path, to: `${path}-copy` }}
        disabledReason={findObstacle('copied')}
      />
      <ChangeButton label="Move" request={{ kind: 'move', path, to: path }} disabledReason={findObstacle('moved')} />
      <ChangeButton label="Delete" request={{ kind: 'delete', path }} disabledReason={ifRoot('deleted')} />
    </>
  );
}

/** The buttons that move data between ZooKeeper and a file. */
export function FileActions({ path, node }: ActionsProps) {
  return (
    <div class="tools file-tools">
      <span role="group" aria-label="Data">
        <span class="faint">Data</span>
        <Button onClick={() => openDownloadDialog({ kind: 'data', path })}>Download</Button>
        <ChangeButton label="Upload" request={{ kind: 'upload', path, file: undefined }} />
      </span>
      <span role="group" aria-label="Tree">
        <span class="faint">Tree</span>
        <Button
          disabledReason={ifEphemeral(node, 'exported')}
          onClick={() => openDownloadDialog({ kind: 'export', path })}
        >
          Export
        </Button>
        <ImportButton path={path} />
      </span>
    </div>
  );
}

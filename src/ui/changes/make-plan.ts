/** Validates a request for a preview, and passes it to its planner. */
import { ZkdError } from '../../errors.js';
import { checkPath } from '../../zookeeper/index.js';
import { chosenFileOf } from './chosen-file.js';
import { planAcl } from './plan-acl.js';
import { planTreeCopy } from './plan-copy.js';
import { planDelete } from './plan-delete.js';
import { planFileImport } from './plan-import.js';
import { planTreeMove } from './plan-move.js';
import { planRestore } from './plan-restore.js';
import { planRevertedChange } from './plan-revert.js';
import { planUpload } from './plan-upload.js';
import type { Plan, PlanContext } from './plan.js';

export type RequestBody = Readonly<Record<string, unknown>>;

export function requireText(body: RequestBody, field: string): string {
  const value = body[field];
  if (typeof value === 'string') return value;
  throw new ZkdError('usage', `The request requires the text field "${field}"`);
}

export async function makePlan(body: RequestBody, context: PlanContext): Promise<Plan> {
  const path = checkPath(requireText(body, 'path'));
  await context.session.sync('/');
  switch (body['kind']) {
    case 'delete':
      return planDelete(path, context);
    case 'copy':
      return planTreeCopy(path, checkPath(requireText(body, 'to')), context);
    case 'move':
      return planTreeMove(path, checkPath(requireText(body, 'to')), context);
    case 'acl':
      return planAcl(path, requireText(body, 'acl'), body['recursive'] === true, context);
    case 'revert':
      return planRevertedChange(path, requireText(body, 'change'), context);
    case 'restore':
      return planRestore(path, requireText(body, 'change'), context);
    case 'upload':
      return planUpload(path, chosenFileOf(body), context);
    case 'import':
      return planFileImport(path, chosenFileOf(body), context);
    default:
      throw new ZkdError('usage', 'The field "kind" of the request is missing or has an unknown value');
  }
}

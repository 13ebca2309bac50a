/** Applies the file in `x-zkd.config` as `config apply --yes` does. */
import { step } from '../../../runtime/step-observer.js';
import {
  changeKeys,
  changesOf,
  collectionChangesOf,
  compareWithFile,
  conditionsOf,
  prefixOf,
  previewKeys,
  readConfiguration,
  withLineOfKey,
  type ChangedKey,
} from '../../configuration/index.js';
import type { DeploymentContext } from '../../deployment/index.js';
import type { KeysRequest } from './context.js';

export interface KeysPlan {
  readonly changed: readonly ChangedKey[];
  readonly apply: () => Promise<readonly ChangedKey[]>;
}

export async function planKeys(request: KeysRequest, context: DeploymentContext): Promise<KeysPlan> {
  const { keys: file, configurationRoot: root, declaration } = request;
  if (!file) return { changed: [], apply: async () => [] };
  const { session, signal } = context;
  const stored = await readConfiguration(session, { root, prefix: prefixOf(file.apps), signal });
  const comparison = compareWithFile(stored, file);
  const change = {
    root,
    changes: [...changesOf(comparison, { prune: false }), ...conditionsOf(comparison)],
    collections: collectionChangesOf(comparison, { prune: false }),
  };
  const addLine = (error: unknown): never => {
    throw withLineOfKey(error, file);
  };
  const { changed } = await previewKeys(session, change).catch(addLine);
  const write = async (): Promise<readonly ChangedKey[]> => {
    const result = await changeKeys(session, { ...change, by: declaration.toString() }).catch(addLine);
    return result.changed;
  };
  // Even without differences, a killed run may have committed changes that are not yet written to all znodes.
  return { changed, apply: () => (changed.length > 0 ? step(context, 'apply the keys', write) : write()) };
}

/** Remotes: names for ZooKeeper ensembles that zkd does not manage. Other modules import only from this file. */
export {
  ACCESS_SETTINGS,
  FILE_SETTINGS,
  KUBE_SETTINGS,
  type AccessSettings,
  type EngineSetting,
  type Remote,
} from './remote.js';
export { findRemote, isStoredAsProtected, listRemotes, remoteFiles } from './read.js';

/** Loads the code that changes remotes, which only the `remote` commands need. */
export const loadRemoteChanges = () => import('./change.js');

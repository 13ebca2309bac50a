/** Decides which ZooKeeper a compose project uses, and prepares it. */
export { findProjectZooKeeper, type ProjectZooKeeper } from './choose.js';
export { buildEnsembleRequest, findOwnEnsemble } from './ensemble.js';
export { rejectTakenBalancer, rejectTakenNames } from './name-conflicts.js';
export { createDefaultNetwork, findDefaultNetwork } from './network.js';
export {
  emptyEnsembleQuestion,
  findDisconnectedServers,
  findOldServers,
  hasReturnedServer,
  listUnusedVolumes,
  releaseAlias,
} from './old-data.js';
export { planOwnService } from './own-service.js';
export { awaitsImport, clearImportMark, markForImport } from './import-mark.js';
export { rejectSecondZooKeeper } from './second-server.js';
export { takeTurn } from './turn.js';

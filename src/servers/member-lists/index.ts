/** Compares the server.N lines of all servers. Other modules import only from this file. */
export {
  compareMemberLists,
  hasDifferentLines,
  isOwn,
  type Correction,
  type Difference,
  type ListingServer,
} from './compare.js';
export { describeLines, describeWrongLines, suggestCorrection } from './describe.js';
export { normalizeHost, readNetworkView, type NetworkView } from './network-view.js';

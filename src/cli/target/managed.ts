/** What a target needs to find a managed ensemble. A dynamic import of the index would load all that it lists. */
export { findAddressOwners, readAccess, selectCluster } from '../../cluster/index.js';

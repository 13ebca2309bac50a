/** Names a client's last operation, which the servers report as a code such as `EXIS`. */
const OPERATIONS = new Map([
  ['ADDW', 'addWatch'],
  ['CHEC', 'check'],
  ['CHKW', 'checkWatches'],
  ['CLOS', 'closeSession'],
  ['CREA', 'create'],
  ['DELE', 'delete'],
  ['EXIS', 'exists'],
  ['GETA', 'getACL'],
  ['GETACN', 'getAllChildrenNumber'],
  ['GETC', 'getChildren'],
  ['GETD', 'getData'],
  ['GETE', 'getEphemerals'],
  ['HOMI', 'whoAmI'],
  ['MLTR', 'multiRead'],
  ['MULT', 'multi'],
  ['PING', 'ping'],
  ['RECO', 'reconfig'],
  ['REMW', 'removeWatches'],
  ['SESS', 'createSession'],
  ['SETA', 'setACL'],
  ['SETD', 'setData'],
  ['SETW', 'setWatches'],
  ['SYNC', 'sync'],
]);

export const formatLastOperation = ({ lastOperation }: { readonly lastOperation: string | null }): string =>
  lastOperation === null ? '-' : (OPERATIONS.get(lastOperation) ?? lastOperation);

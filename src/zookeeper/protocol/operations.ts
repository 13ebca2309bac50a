/** The numbers of ZooKeeper's protocol for requests, replies and transactions (`ZooDefs.OpCode`). */
export const OP = {
  create: 1,
  delete: 2,
  exists: 3,
  get: 4,
  set: 5,
  getAcl: 6,
  setAcl: 7,
  sync: 9,
  ping: 11,
  children: 12,
  check: 13,
  multi: 14,
  create2: 15,
  reconfig: 16,
  createContainer: 19,
  deleteContainer: 20,
  createTtl: 21,
  multiRead: 22,
  auth: 100,
  setWatches: 101,
  sasl: 102,
  countBelow: 104,
  setWatches2: 105,
  addWatch: 106,
  whoAmI: 107,
  error: -1,
  open: -10,
  close: -11,
} as const;

/** The reserved request numbers (xids) of watch events, pings and authentication replies. */
export const XID = { event: -1, ping: -2, auth: -4 } as const;

/** The number of nodes with each outcome after a tree was written. */
export interface WriteCounts {
  readonly created: number;
  readonly changed: number;
  readonly unchanged: number;
  /** Number of existing nodes that differ and were not changed. */
  readonly kept: number;
  readonly removed: number;
  /** Number of omitted ephemeral nodes. */
  readonly leftOut: number;
}

/**
 * A side is one of the ZooKeepers of a command. Only commands between two of them, such as `znode cp`, have a second
 * side. A side is identified by the prefix of its flags.
 */
export type Side = '' | 'to-';

export const FIRST_SIDE = '';
export const SECOND_SIDE = 'to-';

/** Returns the variable of a flag on this side, such as `ZKD_TO_TLS_CA` for `tls-ca`. */
export const variableOf = (side: Side, flag: string): string => `ZKD_${side}${flag}`.toUpperCase().replaceAll('-', '_');

/** The library has no types for the function with which it measures a cell. */
declare module 'cli-table3/src/utils.js' {
  export function strlen(text: string): number;
}

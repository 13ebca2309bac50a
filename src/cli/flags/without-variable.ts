/**
 * Returns a flag without its environment variable. Use this if existing scripts set that variable for other commands
 * (docs/compatibility.md).
 */
export const withoutVariable = <Flag extends object>(flag: Flag): Flag => ({ ...flag, env: undefined });

/** Removes the variable of a flag, because existing scripts set it for other commands (docs/compatibility.md). */
export const withoutVariable = <Flag extends object>(flag: Flag): Flag => ({ ...flag, env: undefined });

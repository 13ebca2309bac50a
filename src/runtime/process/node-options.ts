/** Keeps the modules that the user preloads with NODE_OPTIONS out of zkd's helpers. Pure. */

/** A word of NODE_OPTIONS. Node splits at spaces outside double quotes, and knows escapes only inside them. */
const WORD = /(?:[^ "]|"(?:[^"\\]|\\.)*"?)+/gs;
const PRELOAD_OPTION = /^(?:-r|--require|--import|--loader|--experimental[-_]loader)(?:=|$)/;

/**
 * Returns the variables for a helper process. A preload may not be found from the helper's folder, and could write to
 * its pipes or end it. Other options stay, because they may decide which certificates the helper trusts.
 */
export function withoutPreloads(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const options = env['NODE_OPTIONS'];
  if (options === undefined) return env;
  const kept: string[] = [];
  let isModuleName = false;
  for (const word of options.match(WORD) ?? []) {
    const isPreload = PRELOAD_OPTION.test(word.replaceAll('"', ''));
    if (!isPreload && !isModuleName) kept.push(word);
    isModuleName = isPreload && !word.includes('=');
  }
  return { ...env, NODE_OPTIONS: kept.join(' ') };
}

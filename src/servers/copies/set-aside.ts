/** Suggests the commands that rename files of one server and start it again. They delete nothing. Pure. */
import { asShellWord } from '../../runtime/text/encode-text.js';
import { advice, cmd, joinSuggestions, type Suggestion } from '../../runtime/text/suggestion.js';
import type { ServerRuntime } from '../access/index.js';
import { versionFoldersOf } from './server-folders.js';

interface RepairedServer {
  readonly name: string;
  readonly runtime?: ServerRuntime;
}

/** Sets all data of a server aside, so that it gets the leader's. That is safe only while a quorum has all writes. */
export const suggestFreshStart = (
  server: RepairedServer,
  dataFolders: readonly string[],
  nowMs: number,
): Suggestion[] => suggestSetAside(server, [...new Set(Object.values(versionFoldersOf({ dataFolders })))], nowMs);

export function suggestSetAside(
  { name, runtime }: RepairedServer,
  paths: readonly string[],
  nowMs: number,
): Suggestion[] {
  const stamp = new Date(nowMs).toISOString().replaceAll(/[-:]|\.\d+/g, '');
  // ZooKeeper would still read a file whose name starts with "log".
  const moves = paths.map((path) => ({ path, target: path.replace(/[^/]+$/, `damaged-${stamp}-$&`) }));
  const commands = joinSuggestions(
    moves.map(({ path, target }) => cmd`mv ${path} ${target}`),
    '; ',
  );
  if (runtime?.pod) {
    // A second run must not move the files that the server has received since.
    const isDone = `[ -e ${asShellWord(moves[0]?.target ?? '')} ]`;
    return runtime.pod.suggestRepair(`${isDone} || { ${String(commands)}; }`);
  }
  if (!runtime?.container)
    return [`Stop the server ${name}`, advice`On its host, run: ${commands}`, 'Start the server'];
  const { image, isRestarting } = runtime.container;
  const isStopped = runtime.state === 'stopped' && !isRestarting;
  return [
    ...(isStopped ? [] : [cmd`docker stop ${runtime.name}`]),
    cmd`docker run --rm --user 0 --volumes-from ${runtime.name} --entrypoint sh ${image} -c ${String(commands)}`,
    cmd`docker start ${runtime.name}`,
  ];
}

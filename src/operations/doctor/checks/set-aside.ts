/** Suggests the commands that rename files of one server and start it again. They delete nothing. Pure. */
import { asShellWord } from '../../../runtime/text/encode-text.js';
import { advice, cmd, joinSuggestions, type Suggestion } from '../../../runtime/text/suggestion.js';
import { ifAvailable } from '../../../servers/access/index.js';
import { versionFoldersOf } from '../../../servers/copies/index.js';
import type { Facts } from '../facts.js';
import { labelOf } from '../members.js';
import type { ServerFacts } from '../server-facts.js';

/** Sets all data of a server aside, so that it gets the leader's. That is safe only while a quorum has all writes. */
export function suggestResync(server: ServerFacts, facts: Facts): Suggestion[] {
  // A pod that crashes has no shell, but the other pods have the same layout.
  const alike = server.runtime?.pod ? [server, ...facts.servers] : [server];
  const dataFolders = alike.map(findDataFolders).find((folders) => folders !== undefined);
  if (!dataFolders)
    return [`Stop ${labelOf(server)}, rename version-2 in its dataDir and its dataLogDir, and start it`];
  return suggestSetAside(server, [...new Set(Object.values(versionFoldersOf({ dataFolders })))], facts);
}

export const findDataFolders = ({ files, disks }: ServerFacts): readonly string[] | undefined =>
  ifAvailable(files?.copy)?.dataFolders ?? disks?.map(({ folder }) => folder);

export function suggestSetAside(
  { name, runtime }: ServerFacts,
  paths: readonly string[],
  { nowMs }: Facts,
): Suggestion[] {
  const stamp = new Date(nowMs).toISOString().replaceAll(/[-:]|\.\d+/g, '');
  // ZooKeeper would still read a file whose name starts with "log".
  const moves = paths.map((path) => ({ path, target: path.replace(/[^/]+$/, `damaged-${stamp}-$&`) }));
  const commands = joinSuggestions(
    moves.map(({ path, target }) => cmd`mv ${path} ${target}`),
    '; ',
  );
  if (runtime?.pod) {
    const { container, suggestKubectl } = runtime.pod;
    const helper = `${runtime.name}-repair`;
    // Kubernetes may start the helper's container again.
    const isDone = `[ -e ${asShellWord(moves[0]?.target ?? '')} ]`;
    const script = `${isDone} || { ${String(commands)}; }; trap exit TERM; sleep 86400 & wait`;
    const copyFlags = [`--copy-to=${helper}`, '--same-node', '--profile=baseline', `--container=${container}`];
    return [
      suggestKubectl(['debug', runtime.name, ...copyFlags, '--', 'sh', '-c', script]),
      suggestKubectl(['wait', '--for=condition=Ready', '--timeout=5m', `pod/${helper}`]),
      suggestKubectl(['delete', 'pod', helper, runtime.name]),
    ];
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

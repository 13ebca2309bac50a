/** Suggests how to restore the writes of replaced transaction logs, and how to keep the logs from then on. Pure. */
import { posix } from 'node:path';
import { manualPage } from '../../../runtime/manual.js';
import { advice, cmd, joinSuggestions, type Suggestion } from '../../../runtime/text/suggestion.js';
import { VERSION_FOLDER } from '../../../zookeeper/files/index.js';
import { labelOf } from '../members.js';
import { findSupersededSnapshot, type LostLogs } from '../replaced-logs.js';
import type { ServerFacts } from '../server-facts.js';
import { findDataStorage } from '../storage.js';
import { suggestNewVolume } from './storage.js';

interface SnapshotSource {
  /** The commands that must run before a restore can use the flags. */
  readonly preparations: readonly Suggestion[];
  readonly flags: readonly string[];
}

/** Returns where a restore finds the snapshot that the logs on a volume continue. */
function locateSnapshot({ first: server, affected }: LostLogs, logVolume: string): SnapshotSource {
  const { volume, folder = '' } = findDataStorage(server)?.data ?? {};
  const snapshot = findSupersededSnapshot(server, affected, logVolume);
  if (snapshot === undefined) return { preparations: [], flags: volume === undefined ? [] : ['--from-volume', volume] };
  const container = labelOf(server);
  const original = `${container}:${posix.join(folder, VERSION_FOLDER, snapshot)}`;
  const copy = `${container}-${snapshot}`;
  const keepOutOfGit = cmd`sh -c ${'echo "*" >"$0"'} ${copy}/.gitignore`;
  return {
    preparations: [cmd`mkdir -p -m 700 ${copy}`, keepOutOfGit, cmd`docker cp ${original} ${copy}`],
    flags: ['--from-dir', copy],
  };
}

/** Returns the commands that restore the writes on one volume. */
function suggestRestore(lost: LostLogs, volume: string, isCompared: boolean): Suggestion {
  const { preparations, flags } = locateSnapshot(lost, volume);
  const preview = isCompared ? [] : ['--dry-run'];
  const restore = cmd`zkd znode restore / ${flags} --from-volume ${volume} ${preview}`;
  return joinSuggestions([...preparations, restore], ' && ');
}

/** Suggests one restore for each volume. Without a comparison with the live tree, it suggests only the previews. */
export function suggestRecovery(lost: LostLogs, isCompared: boolean): Suggestion[] {
  const [first, ...later] = lost.volumes.map((volume) => suggestRestore(lost, volume, isCompared));
  if (first === undefined) return [];
  // Nothing but its age relates an unused volume to this server.
  const action = isCompared
    ? 'Bring the znodes back, and confirm only if the preview shows your own. It also reverts newer writes to them'
    : `See which znodes differ, and follow "Restore lost transaction logs" in ${manualPage('backup.md')} if yours are missing`;
  // Each container has started without the writes of the previous one, so its state has older data for them.
  const warning = isCompared
    ? '. If that reverts a znode of an earlier restore, repeat the earlier one for only that znode. Now run'
    : '';
  return [
    advice`Do not prune volumes. ${action}: ${first}`,
    ...later.map((restore) => advice`Do the same with the logs of the next container${warning}: ${restore}`),
  ];
}

/** Suggests moving the logs to a named volume. With a placeholder as `name`, all members share the step. */
export function suggestNamedVolume(server: ServerFacts, name: string): Suggestion {
  const mountPoint = findDataStorage(server)?.logs.mountPoint ?? '';
  const source = { mount: ['--volumes-from', `${name}:ro`], path: mountPoint };
  // A named volume with the old logs may have the usual name, and the copy would overwrite them.
  const suffix = server.orphanedLogs?.some((volume) => volume.endsWith('-datalog')) ? 'new-logs' : 'datalog';
  return suggestNewVolume(server, { name, source, volume: `${name}-${suffix}`, mountPoint });
}

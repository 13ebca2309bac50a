/** Damages the files of real members, and repairs an ensemble with the commands that zkd suggests. */
import { expect } from 'vitest';
import { docker, IMAGE, fetchStatus, type StatusDocument } from './scenario.js';
import { zkd } from './zkd.js';

const overwrite = (files: string, at: number): string =>
  `for f in ${files}; do [ ! -f $f ] || printf damaged! | dd of=$f bs=1 seek=${at} conv=notrunc; done`;

export const DAMAGE = {
  emptied: 'rm -f /data/version-2/* /datalog/version-2/*',
  log: overwrite('/datalog/version-2/log.*', 40),
  /** Damages the last log after its first few transactions. */
  lastLog: overwrite('$(ls -t /datalog/version-2/log.* | sed 1q)', 400),
  noSnapshots: 'rm -f /data/version-2/snapshot.*',
  snapshots: overwrite('/data/version-2/snapshot.*', 0),
  epoch: 'echo -n 0 >/data/version-2/currentEpoch',
  logs: 'rm -f /datalog/version-2/log.*',
  /** Leaves only the first snapshot and the last log. No release of ZooKeeper notices that at its start. */
  middle:
    'ls -t /datalog/version-2/log.* | sed 1d | xargs rm -f; ls -tr /data/version-2/snapshot.* | sed 1d | xargs rm -f',
  /** Removes the log before the last one, and the later snapshots, which would cover the gap. */
  gap: 'ls -t /datalog/version-2/log.* | sed -n 2p | xargs rm -f; ls -tr /data/version-2/snapshot.* | sed 1d | xargs rm -f',
};

/** Kills the members, changes their files, and starts them again as the engine does after a reboot. */
export async function damage(script: string, ...containers: string[]): Promise<void> {
  await docker('stop', '--time', '0', ...containers);
  await changeFiles(script, ...containers);
  await docker('start', ...containers);
}

/** Changes the members' files, whether they run or not. */
export async function changeFiles(script: string, ...containers: string[]): Promise<void> {
  const shell = ['--rm', '--network', 'none', '--user', '1000', '--entrypoint', 'bash'];
  for (const container of containers) await docker('run', ...shell, '--volumes-from', container, IMAGE, '-c', script);
}

/** Waits until the status shows this cause and this fix, runs the fix, and expects a healthy ensemble. */
export async function expectSuggestedFix(
  name: string,
  cause: RegExp,
  fix: string,
  ...consent: string[]
): Promise<void> {
  let seen: StatusDocument | undefined;
  const read = async (): Promise<string[]> => {
    seen = await fetchStatus(name);
    return [seen.causes.map((one) => one.cause).join('\n'), seen.suggestions.join('\n')];
  };
  await expect.poll(read, { timeout: 90_000, interval: 500 }).toEqual([expect.stringMatching(cause), fix]);
  for (const [program, ...args] of seen?.suggestions.map((line) => line.split(' ')) ?? []) {
    if (program === 'docker') await docker(...args);
    else
      expect(await zkd([...args, ...consent])).toEqual({
        exitCode: 0,
        stdout: expect.any(String) as string,
        stderr: expect.not.stringContaining('Error') as string,
      });
  }
  expect((await fetchStatus(name)).causes).toEqual([]);
}

/** Runs a command in its own process group, or in the foreground of the terminal if there is one. */
import {
  runsAsOtherUser,
  selectOtherUserProcesses,
  type OtherUserProcess,
} from '../../runtime/process/other-user-processes.js';
import { signalCommand } from '../../runtime/process/process-group.js';
import type { ProcessInfo } from '../../runtime/process/process-info.js';
import { ProcessTree } from '../../runtime/process/process-tree.js';
import { startChild } from '../../runtime/process/run-child.js';
import type { GuardedWork } from './guarded-work.js';

/** To read all processes takes longer than many a command runs. After a short one, only the newest are read. */
const SHORT_MS = 2000;

export interface CommandRequest {
  readonly command: readonly [string, ...string[]];
  readonly env: NodeJS.ProcessEnv;
  /** False if the command reads from this process's terminal. */
  readonly hasOwnGroup: boolean;
  /** The processes that are ended together. Default: a new tree for this command. */
  readonly tree?: ProcessTree;
}

export function createCommandWork({
  command,
  env,
  hasOwnGroup,
  tree = new ProcessTree(),
}: CommandRequest): GuardedWork {
  return {
    target: { kind: 'process', hasOwnGroup, mark: tree.mark },
    tree,
    async prepare() {
      if (!hasOwnGroup) tree.recordSharedGroup();
    },
    async start(variables) {
      const startedAt = performance.now();
      const { process: child, end } = startChild({
        command,
        env: tree.withMark({ ...env, ...variables }),
        hasOwnGroup,
      });
      const { pid } = child;
      if (pid !== undefined) tree.setCommand({ pid, hasOwnGroup });
      const listMembers = (): readonly ProcessInfo[] => {
        if (pid === undefined) return [];
        return tree.list({ since: performance.now() - startedAt < SHORT_MS ? pid : undefined });
      };
      /** All foreign processes seen so far, so that they are still reported if a later listing fails. */
      const seen = new Map<number, OtherUserProcess>();
      const foreign = (): readonly OtherUserProcess[] => {
        for (const one of selectOtherUserProcesses(listMembers())) seen.set(one.pid, one);
        return [...seen.values()].filter(runsAsOtherUser);
      };
      return {
        pid,
        end,
        signal(name, { isPassedOn } = { isPassedOn: false }) {
          // A terminal sends these signals to the whole foreground process group, so the command already has them.
          const isSentAlready =
            isPassedOn && !hasOwnGroup && (name === 'SIGINT' || name === 'SIGQUIT' || name === 'SIGHUP');
          return pid === undefined || isSentAlready || signalCommand({ pid, hasOwnGroup }, name);
        },
        async kill() {
          tree.kill();
          // Do not wait for a process that cannot be killed, and do not let it keep this process alive.
          const isRunning = child.exitCode === null && child.signalCode === null;
          if (pid !== undefined && isRunning && !signalCommand({ pid, hasOwnGroup: false }, 0)) child.unref();
        },
        foreign,
        leavesProcesses: () => listMembers().length > 0,
      };
    },
  };
}

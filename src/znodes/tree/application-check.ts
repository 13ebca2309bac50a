/** Finds out whether a change to znodes endangers the data of an application. */
import {
  DangerList,
  findLiveProcesses,
  type Danger,
  type Installation,
  type LiveProcess,
} from '../../applications/index.js';
import { hasReason } from '../../errors.js';
import { forEachConcurrently } from '../../runtime/async/work-pool.js';
import { unlessMissing, withoutChroot, type ZooKeeperSession } from '../../zookeeper/index.js';
import { CONCURRENCY } from './pace.js';
import { readStat } from './removal-guard.js';
import type { Risk } from './risk.js';
import { absolutePath, isWithin, relativePath } from './tree-path.js';

/** Takes the paths that a plan reads anyway. It sends requests only if one of them looks like a vital znode. */
export class ApplicationCheck {
  readonly #list = new DangerList();
  readonly #chroot: string;

  constructor(private readonly session: ZooKeeperSession) {
    this.#chroot = session.chroot ?? '/';
  }

  /** Notes a znode that the plan has read. */
  see(path: string): void {
    this.#list.see(absolutePath(this.#chroot, path));
  }

  remove(path: string): void {
    this.#list.remove(absolutePath(this.#chroot, path));
  }

  /** Notes a write. Data that is missing or unreadable is null. */
  write(path: string, current: Buffer | null, next: Buffer | null): void {
    this.#list.write(absolutePath(this.#chroot, path), current, next);
  }

  /** `kind` says whether the change is meant to remove znodes, or to replace them with those of another time. */
  async findRisks(kind: 'application-removal' | 'application-setback'): Promise<Risk[]> {
    const dangers = await this.#findDangers();
    return dangers.map((danger) => ({ kind, danger }));
  }

  /** Returns whether a noted znode or an anchor shows that an installation exists. */
  async confirm(installation: Installation): Promise<boolean> {
    if (this.#list.hasSeen(installation)) return true;
    await this.#inspect([installation], (session) => this.#readAnchors(session, installation));
    return this.#list.hasSeen(installation);
  }

  #findDangers(): Promise<Danger[]> {
    const { confirmed, unconfirmed } = this.#list;
    return this.#inspect([...confirmed, ...unconfirmed], async (session) => {
      await forEachConcurrently(unconfirmed, CONCURRENCY, (installation) => this.#readAnchors(session, installation));
      const processes: LiveProcess[] = [];
      await forEachConcurrently(this.#list.confirmed, CONCURRENCY, async (installation) => {
        processes.push(...(await findProcess(session, installation)));
      });
      return this.#list.listDangers(processes);
    });
  }

  /** Calls `work` with a session that sees these installations, whose roots may be above the chroot. */
  #inspect<T>(installations: readonly Installation[], work: (session: ZooKeeperSession) => Promise<T>): Promise<T> {
    const seesAll = installations.every(({ root }) => isWithin(this.#chroot, root || '/'));
    return seesAll ? work(this.session) : withoutChroot(this.session, work);
  }

  async #readAnchors(session: ZooKeeperSession, { application, root }: Installation): Promise<void> {
    for (const anchor of application.anchors) {
      const path = `${root}${anchor}`;
      if ((await readStat(session, pathIn(session, path))) === null) continue;
      this.#list.see(path);
      return;
    }
  }
}

const pathIn = (session: ZooKeeperSession, fullPath: string): string => relativePath(session.chroot ?? '/', fullPath);

/** Returns one running process, or none. A persistent znode of that name is only a copy. */
async function findProcess(session: ZooKeeperSession, installation: Installation): Promise<LiveProcess[]> {
  const { parent, below = '' } = installation.application.processes;
  const parentPath = `${installation.root}${parent}`;
  try {
    const listing = await unlessMissing(session.children(pathIn(session, parentPath)));
    for (const name of listing?.children.toSorted() ?? []) {
      const path = `${parentPath}/${name}${below}`;
      const stat = await readStat(session, pathIn(session, path));
      const processes = stat === 'denied' || stat?.kind === 'ephemeral' ? findLiveProcesses([path]) : [];
      if (processes.length > 0) return processes;
    }
    return [];
  } catch (error) {
    if (!hasReason(error, 'no-auth')) throw error;
    return [{ ...installation, path: parentPath, isUnverified: true }];
  }
}

/** Returns the risks for applications if these znodes are removed. */
export function findRemovalDangers(session: ZooKeeperSession, paths: Iterable<string>): Promise<Risk[]> {
  const check = new ApplicationCheck(session);
  for (const path of paths) check.remove(path);
  return check.findRisks('application-removal');
}

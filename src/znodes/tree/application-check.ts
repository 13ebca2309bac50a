/** Finds out whether a change to znodes endangers the data of an application. */
import {
  DangerList,
  findLiveProcesses,
  type Danger,
  type Installation,
  type LiveProcess,
} from '../../applications/index.js';
import { forEachConcurrently } from '../../runtime/async/work-pool.js';
import { unlessMissing, type ZooKeeperSession } from '../../zookeeper/index.js';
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
    for (const anchor of installation.application.anchors) {
      if (this.#list.hasSeen(installation)) return true;
      const path = `${installation.root}${anchor}`;
      if (await this.#mayExist(path)) this.#list.see(path);
    }
    return this.#list.hasSeen(installation);
  }

  async #findDangers(): Promise<Danger[]> {
    const anchors = this.#list.unconfirmed.flatMap(({ application, root }) =>
      application.anchors.map((anchor) => `${root}${anchor}`),
    );
    await forEachConcurrently(anchors, CONCURRENCY, async (anchor) => {
      if (await this.#mayExist(anchor)) this.#list.see(anchor);
    });
    const processes: LiveProcess[] = [];
    await forEachConcurrently(this.#list.confirmed, CONCURRENCY, async (installation) => {
      processes.push(...(await this.#findProcess(installation)));
    });
    return this.#list.listDangers(processes);
  }

  /** Returns one running process, or none. A persistent znode of that name is only a copy. */
  async #findProcess({ application, root }: Installation): Promise<LiveProcess[]> {
    const { parent, below = '' } = application.processes;
    if (!isWithin(this.#chroot, `${root}${parent}`)) return [];
    const listing = this.session.children(relativePath(this.#chroot, `${root}${parent}`));
    for (const name of (await unlessMissing(listing, 'no-auth'))?.children.toSorted() ?? []) {
      const path = `${root}${parent}/${name}${below}`;
      const stat = await readStat(this.session, relativePath(this.#chroot, path));
      const processes = stat === 'denied' || stat?.kind === 'ephemeral' ? findLiveProcesses([path]) : [];
      if (processes.length > 0) return processes;
    }
    return [];
  }

  /** A session cannot see what is outside its chroot. */
  async #mayExist(fullPath: string): Promise<boolean> {
    if (!isWithin(this.#chroot, fullPath)) return true;
    return (await readStat(this.session, relativePath(this.#chroot, fullPath))) !== null;
  }
}

/** Returns the risks for applications if these znodes are removed. */
export function findRemovalDangers(session: ZooKeeperSession, paths: Iterable<string>): Promise<Risk[]> {
  const check = new ApplicationCheck(session);
  for (const path of paths) check.remove(path);
  return check.findRisks('application-removal');
}

/** Finds out what an undo means for the applications whose znodes it writes. */
import {
  describeLosses,
  matchVersionedZnode,
  matchVitalZnode,
  UndoEffects,
  type Installation,
  type InstallationEffects,
  type LoggedSettings,
  type Site,
  type UndoWrite,
  type WriteKind,
} from '../../applications/index.js';
import { manualPage } from '../../runtime/manual.js';
import { advice, type Suggestion } from '../../runtime/text/suggestion.js';
import { nodeName, parentPath, unlessMissing, type ZooKeeperSession } from '../../zookeeper/index.js';
import { ApplicationCheck } from '../tree/application-check.js';
import type { Risk } from '../tree/risk.js';
import { absolutePath, isWithin, relativePath } from '../tree/tree-path.js';
import type { PastTree } from './compare-past.js';

/** Takes paths that are relative to the chroot. It sends requests only if one of them looks like an application's. */
export class ApplicationUndo {
  readonly #check: ApplicationCheck;
  readonly #effects: UndoEffects;
  readonly #chroot: string;
  /** The vital znodes that the undo creates. In a dry run, the servers do not have them. */
  readonly #created: string[] = [];
  /** The settings that the undo leaves as they are. */
  readonly #settings: Map<string, LoggedSettings>;

  constructor(
    private readonly session: ZooKeeperSession,
    { deleteRequests, settings }: Pick<PastTree, 'deleteRequests' | 'settings'> = {},
  ) {
    this.#check = new ApplicationCheck(session);
    this.#effects = new UndoEffects(deleteRequests);
    this.#settings = new Map(settings);
    this.#chroot = session.chroot ?? '/';
  }

  add(write: UndoWrite): void {
    this.#check.see(write.path);
    const path = absolutePath(this.#chroot, write.path);
    this.#effects.add({ ...write, path });
    if (write.kinds.includes('data') || write.kinds.includes('created')) this.#settings.delete(path);
    if (write.kinds.includes('created') && matchVitalZnode(path)) this.#created.push(write.path);
  }

  /** Notes a znode that needs no more work. An interrupted run may have restored it without printing the steps. */
  addRestored(path: string, kinds: readonly WriteKind[]): void {
    this.#effects.addFollowUps({ path: absolutePath(this.#chroot, path), kinds });
  }

  /** Returns the installation that would read a meaning into the version of a znode. */
  matchVersioned(path: string): Installation | undefined {
    return matchVersionedZnode(absolutePath(this.#chroot, path));
  }

  /** Returns whether an installation exists, or will exist after the undo. */
  confirm(installation: Installation): Promise<boolean> {
    return this.#check.confirm(installation);
  }

  async findLosses(): Promise<Risk[]> {
    const losses = (await this.#listEffects()).flatMap(describeLosses);
    return losses.map((text) => ({ kind: 'application-loss', text }));
  }

  /**
   * Returns the lines that say how to make the applications notice the undo. They depend on the current znodes.
   * `risks` are those of the plan, and `fileFlags` select the files that it has read.
   */
  async listFollowUps(risks: readonly Risk[], fileFlags: readonly string[] = []): Promise<Suggestion[]> {
    const endangered = risks.flatMap((risk) => (risk.kind === 'application-setback' ? risk.danger.application : []));
    const lines: Suggestion[] = [];
    for (const effects of await this.#listEffects()) {
      const steps = await this.#listSteps(effects, fileFlags);
      if (steps.length === 0) continue;
      const { application } = effects;
      // These steps would make the application act on metadata that is older than its disks.
      if (endangered.includes(application))
        steps.unshift(
          `These steps can make it delete data, so first read "Restore ZooKeeper" in ${manualPage(application.page)}`,
        );
      lines.push(`To make ${application.name} notice the undo:`, ...steps.map((step) => advice`  ${step}`));
    }
    return lines;
  }

  async #listEffects(): Promise<InstallationEffects[]> {
    const confirmed: InstallationEffects[] = [];
    for (const effects of this.#effects.all) if (await this.confirm(effects)) confirmed.push(effects);
    return confirmed;
  }

  async #listSteps(
    { application, root, followUps }: InstallationEffects,
    fileFlags: readonly string[],
  ): Promise<Suggestion[]> {
    if (followUps.size === 0) return [];
    if (!isWithin(this.#chroot, root || '/'))
      return [`The steps need znodes outside of the chroot ${this.#chroot}. They are in ${manualPage('undo.md')}`];
    const site = this.#openSite(relativePath(this.#chroot, root || '/'), fileFlags);
    const steps: Suggestion[] = [];
    for (const followUp of application.undo.followUps) {
      const names = followUps.get(followUp);
      if (names) steps.push(...(await followUp.list([...names], site)));
    }
    return steps;
  }

  #openSite(root: string, fileFlags: readonly string[]): Site {
    const { session } = this;
    return {
      root: root === '/' ? '' : root,
      fileFlags,
      findLogged: (path) => this.#settings.get(absolutePath(this.#chroot, absolutePath(root, path))),
      read: async (path) => (await unlessUnavailable(session.get(absolutePath(root, path))))?.data ?? null,
      list: (path) => this.#listChildren(absolutePath(root, path)),
    };
  }

  async #listChildren(parent: string): Promise<string[]> {
    const current = (await unlessUnavailable(this.session.children(parent)))?.children ?? [];
    const planned = this.#created.filter((path) => parentPath(path) === parent).map(nodeName);
    return [...new Set([...current, ...planned])];
  }
}

const unlessUnavailable = <Result>(request: Promise<Result>): Promise<Result | undefined> =>
  unlessMissing(request, 'no-auth');

/** Follows the settings that applications keep outside of the restored tree, such as those of Kafka's topics. Pure. */
import { isSettingsZnode, settingsPathOf, type LoggedSettings } from '../../applications/index.js';
import type { LoggedChange } from '../../zookeeper/files/index.js';
import { copyData, formatHex } from '../../zookeeper/index.js';

export class SettingsLog {
  /** The keys are full paths. */
  readonly entries = new Map<string, LoggedSettings>();
  /** The settings whose owner was deleted after the restored point, and does not exist again yet. */
  readonly #orphans = new Set<string>();

  /** Adds a change up to the restored point. A znode of a snapshot has no zxid. */
  load(change: LoggedChange, zxid?: bigint): void {
    const { path } = change;
    if (change.type === 'acl' || !isSettingsZnode(path)) return;
    const at = zxid === undefined ? undefined : formatHex(zxid);
    const previous = this.entries.get(path);
    if (change.type === 'deleted') {
      if (previous) this.entries.set(path, { ...previous, deletedAt: at });
      return;
    }
    const data = copyData(change.data);
    let rewrite = previous?.rewrite;
    if (at !== undefined && this.#orphans.has(path) && !previous?.data.equals(data))
      rewrite ??= { zxid: at, written: data, earlier: previous };
    this.entries.set(path, { data, rewrite });
  }

  /** Adds a change after the restored point. */
  follow(change: LoggedChange, zxid: bigint): void {
    this.load(change, zxid);
    const settings = settingsPathOf(change.path);
    if (settings === undefined) return;
    if (change.type === 'deleted') this.#orphans.add(settings);
    if (change.type === 'created') this.#orphans.delete(settings);
  }
}

/** Notices during a search why its result may differ from what the user expects. */
import { formatDurationMs } from '../../runtime/text/quantities.js';
import { urlDecodeName } from '../../runtime/text/url-decode.js';
import type { FindQuery } from '../../znodes/index.js';
import { nodeName, type Stat } from '../../zookeeper/index.js';

/** Smaller differences between clocks are not reported. */
const CLOCK_TOLERANCE_MS = 5000;

export class SearchHints {
  readonly #query: FindQuery;
  #maxLeadMs = 0;
  #hasEncodedMatch = false;

  constructor(query: FindQuery) {
    this.#query = query;
  }

  readonly onVisit = (path: string, { mtime }: Stat): void => {
    const { name, decodesNames, modified } = this.#query;
    if (modified) this.#maxLeadMs = Math.max(this.#maxLeadMs, Date.parse(mtime) - Date.now());
    if (!name || decodesNames || !path.includes('%')) return;
    this.#hasEncodedMatch ||= !name.test(nodeName(path)) && name.test(urlDecodeName(nodeName(path)));
  };

  get warnings(): string[] {
    const warnings: string[] = [];
    if (this.#maxLeadMs > CLOCK_TOLERANCE_MS) {
      const lead = formatDurationMs(this.#maxLeadMs);
      warnings.push(`The clocks of this machine and of ZooKeeper differ: a znode was written ${lead} in the future`);
    }
    if (this.#hasEncodedMatch) warnings.push('Some names are URL-encoded, and match --name only with --decode');
    return warnings;
  }
}

/** Checks that restored topics still have their settings, before Kafka acts on them. Pure. */
import { advice, cmd, type Advice, type Suggestion } from '../runtime/text/suggestion.js';
import { deletesMore, formatSettings, topicSettingsPath } from './kafka-settings.js';
import type { Rewrite, Site } from './undo-rules.js';

interface Review {
  readonly lines: readonly Suggestion[];
  /** Whether the settings are certainly wrong. Otherwise, the user may keep them and continue. */
  readonly isBlocking: boolean;
}

const NO_SETTINGS = '{}';
const HOLD = 'Do not start an election or a broker yet, because Kafka would delete messages by the wrong settings.';
const CHOOSE = 'Choose the right settings before any election or restart, because Kafka deletes messages by them.';

export async function reviewSettings(topics: readonly string[], site: Site): Promise<Review> {
  const existing = new Set(await site.list('/brokers/topics'));
  const configured = new Set(await site.list('/config/topics'));
  const reviews: Review[] = [];
  for (const topic of topics.filter((name) => existing.has(name))) {
    const review = configured.has(topic) ? await reviewRewrite(topic, site) : reviewMissing(topic, site);
    if (review) reviews.push(review);
  }
  const isBlocking = reviews.some((review) => review.isBlocking);
  const lines = reviews.flatMap((review) => review.lines);
  if (lines.length > 0) lines.unshift(isBlocking ? HOLD : CHOOSE);
  return { lines, isBlocking };
}

function reviewMissing(topic: string, site: Site): Review {
  const logged = site.findLogged(topicSettingsPath(topic));
  const problem = `Topic "${topic}" has no settings.`;
  const isRestorable = logged !== undefined && (logged.deletedAt !== undefined || site.fileFlags.length > 0);
  if (!isRestorable) return { lines: [problem, ...suggestSearch(topic, site)], isBlocking: true };
  const flags = logged.deletedAt === undefined ? [] : ['--deleted', '--before', logged.deletedAt];
  return { lines: [`${problem} Restore them:`, suggestRestore(topic, flags, site)], isBlocking: true };
}

async function reviewRewrite(topic: string, site: Site): Promise<Review | undefined> {
  const path = topicSettingsPath(topic);
  const rewrite = site.findLogged(path)?.rewrite;
  if (!rewrite) return undefined;
  const current = await site.read(path);
  const earlier = rewrite.earlier?.data ?? null;
  const currentText = formatSettings(current);
  const earlierText = formatSettings(earlier);
  const isIntact = earlier ? currentText === earlierText : currentText !== NO_SETTINGS;
  if (isIntact) return undefined;
  const comparison = [
    `The settings of topic "${topic}" were replaced at ${rewrite.zxid}, while the topic was missing.`,
    `Earlier: ${earlierText}`,
    `Now: ${currentText}`,
  ];
  if (!earlier || !current) return { lines: [...comparison, ...suggestSearch(topic, site)], isBlocking: false };
  // Under running brokers, zkd refuses settings that delete more.
  const override = deletesMore(current, earlier) ? ['--force'] : [];
  const revert = suggestRestore(topic, [...listRevertFlags(rewrite, current), ...override], site);
  const reason = explainChoice(rewrite, earlier, current);
  const instruction = reason ? `${reason}. To return to the earlier ones:` : 'Revert that write:';
  return { lines: [...comparison, instruction, revert], isBlocking: !reason };
}

/** Returns why the current settings may be the right ones. */
function explainChoice({ written }: Rewrite, earlier: Buffer, current: Buffer): string | undefined {
  if (!current.equals(written)) return 'They have changed again since';
  if (deletesMore(current, earlier))
    return deletesMore(earlier, current)
      ? 'Each of them may delete messages that the others keep'
      : "With Kafka's defaults, the earlier settings delete more";
  return formatSettings(current) === NO_SETTINGS ? undefined : 'Someone has chosen the current ones';
}

/** `--changed` would skip a znode that has changed again, and would remove one that the write has created. */
function listRevertFlags({ zxid, written, earlier }: Rewrite, current: Buffer): string[] {
  const isOnlyChange = earlier?.deletedAt === undefined && current.equals(written);
  return [isOnlyChange ? '--changed' : '--no-recursive', '--before', earlier?.deletedAt ?? zxid];
}

const suggestRestore = (topic: string, flags: readonly string[], { root, fileFlags }: Site): Advice =>
  advice`  ${cmd`zkd znode restore ${root}${topicSettingsPath(topic)} ${flags} ${fileFlags}`}`;

const suggestSearch = (topic: string, { root, fileFlags }: Site): Suggestion[] => [
  'Restore its settings from a backup that has them, or look for them in the older logs:',
  advice`  ${cmd`zkd znode history ${root}${topicSettingsPath(topic)} ${fileFlags}`}`,
];

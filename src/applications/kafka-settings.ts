/** Reads and compares the settings in Kafka's `/config`. Pure. */
import { fieldsOf, parseFields } from './json-data.js';

/** The settings that limit a partition's log, with Kafka's defaults. A negative value means no limit. */
const RETENTION_DEFAULTS = { 'retention.ms': 7 * 24 * 3_600_000, 'retention.bytes': -1 };

export const topicSettingsPath = (topic: string): string => `/config/topics/${topic}`;

const setting = (data: Buffer, key: string): unknown => fieldsOf(parseFields(data)?.['config'])[key];

/** Returns the settings as JSON with sorted keys, so that equal ones have the same text. */
export function formatSettings(data: Buffer | null): string {
  const fields = parseFields(data);
  if (!fields) return 'unknown';
  const config = fieldsOf(fields['config']);
  return JSON.stringify(config, Object.keys(config).sort());
}

/** Returns whether the next settings of a topic let brokers delete messages that the current ones keep. */
export function deletesMore(current: Buffer, next: Buffer): boolean {
  const isShorter = Object.entries(RETENTION_DEFAULTS).some(([key, fallback]) => {
    const limitOf = (data: Buffer): number => {
      const value = Number(setting(data, key) ?? fallback);
      return value < 0 ? Infinity : value;
    };
    return limitOf(next) < limitOf(current);
  });
  const policyOf = (data: Buffer): unknown => setting(data, 'cleanup.policy') ?? 'delete';
  return isShorter || policyOf(current) !== policyOf(next);
}

export function changesDefaultRetention(current: Buffer, next: Buffer): boolean {
  const keys = ['log.retention.ms', 'log.retention.bytes', 'log.cleanup.policy'];
  return keys.some((key) => setting(current, key) !== setting(next, key));
}

/** Checks the fields of a backup's manifest, which anyone may have edited. Unknown fields are allowed. Pure. */
import { findInvalidSetting, isClusterName } from '../../../cluster/index.js';
import { isObject } from '../../../runtime/stored-format.js';

type Check = (value: unknown) => boolean;
type Fields = Readonly<Record<string, unknown>>;
type Schema = Readonly<Record<string, Check>>;

const isText = (value: unknown): value is string => typeof value === 'string';
const isCount: Check = (value) => Number.isSafeInteger(value) && (value as number) >= 0;
const isTime: Check = (value) => isText(value) && !Number.isNaN(Date.parse(value));

const findInvalid = (fields: Fields, schema: Schema): string | undefined =>
  Object.entries(schema).find(([name, isValid]) => !isValid(fields[name]))?.[0];

const matching =
  (pattern: RegExp): Check =>
  (value) =>
    isText(value) && pattern.test(value);
const optional =
  (check: Check): Check =>
  (value) =>
    value === undefined || check(value);
const nullable =
  (check: Check): Check =>
  (value) =>
    value === null || check(value);
const listOf =
  (check: Check): Check =>
  (value) =>
    Array.isArray(value) && value.every(check);
const objectOf =
  (schema: Schema): Check =>
  (value) =>
    isObject(value) && findInvalid(value, schema) === undefined;

const isZxid = matching(/^0x[\da-f]{1,16}$/);

const FILE: Schema = {
  path: matching(/^data(log)?\/version-2\/[^/]+$/),
  sizeBytes: isCount,
  usedBytes: isCount,
  sha256: isText,
};

const EXTERNAL: Schema = {
  name: isText,
  server: isText,
  userZnodes: nullable(Number.isSafeInteger),
  oldestCreations: listOf(isText),
  skippedCheck: nullable(objectOf({ check: isText, reason: isText })),
  requirements: optional(listOf(isText)),
};

const UNCONFIRMED: Schema = {
  unread: listOf(objectOf({ server: isText, reason: isText })),
  withOtherWrites: listOf(isText),
};

const MANIFEST: Schema = {
  createdAt: isTime,
  cluster: (value) => isText(value) && isClusterName(value),
  external: optional(objectOf(EXTERNAL)),
  ensembleId: optional(isText),
  unacceptedLoss: optional(objectOf({ committedZxid: isZxid, recordedAt: isText })),
  unconfirmed: optional(objectOf(UNCONFIRMED)),
  zookeeper: nullable(isText),
  settings: isObject,
  omittedSettings: optional(listOf(matching(/^\P{Cc}+$/u))),
  firstPort: optional((value) => isCount(value) && (value as number) <= 65535),
  hasDisputedDigests: optional((value) => typeof value === 'boolean'),
  zxid: isZxid,
  lastChangeAt: nullable(isTime),
  znodes: nullable(Number.isSafeInteger),
  digest: nullable(isText),
  files: listOf(objectOf(FILE)),
};

/** Returns the name of the first field that is missing or not valid, such as `settings.set`. */
export function findInvalidField(fields: Fields): string | undefined {
  const field = findInvalid(fields, MANIFEST);
  if (field !== undefined) return field;
  const setting = findInvalidSetting(fields['settings'] as Fields);
  return setting && `settings.${setting}`;
}

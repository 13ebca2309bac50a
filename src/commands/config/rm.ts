import { boolean } from '@oclif/core/flags';
import { ConfigurationCommand, type ChangeDocument } from '../../cli/base/configuration-command.js';
import { dryRunFlag, yesFlag } from '../../cli/flags/common/confirm.js';
import { configurationRootFlag } from '../../cli/flags/config/configuration.js';
import { keyArguments } from '../../cli/flags/config/keys.js';
import { versionFlag } from '../../cli/flags/znode/znode.js';
import { joinKey } from '../../cli/input/key-operands.js';
import { formatKeyCount, renderChangedKey } from '../../cli/render/config/configuration.js';
import {
  findEmptyCollections,
  isFolder,
  parentOf,
  readConfiguration,
  readName,
  selectKey,
  selectReadableCollections,
  type CollectionChange,
  type Collections,
  type Configuration,
  type ConfigurationKey,
  type KeyChange,
} from '../../services/configuration/index.js';
import { ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import { aboutCredentials, cmd } from '../../runtime/text/suggestion.js';
import { missingOkFlag } from '../../cli/flags/common/missing-ok.js';

interface RmResult extends ChangeDocument {
  /** How many of the keys are ephemeral znodes of live sessions. */
  readonly ephemeral: number;
}

/** What a name stands for. */
interface FoundKeys extends Configuration {
  /** The empty lists and objects, which count as keys. */
  readonly empty: Collections;
}

export default class ConfigRm extends ConfigurationCommand<RmResult> {
  static override exits: readonly ExitCodeName[] = [
    'not-found',
    'conflict',
    'zookeeper-unavailable',
    'partial',
    'denied',
    'refused',
  ];
  static override changes = true;
  static override summary = 'Remove a key, or all keys below a prefix.';
  static override description = `With --recursive, the command shows how many keys it will remove, and prompts for confirmation. It removes all of them at once, or none if another client changes one in the meantime.`;
  static override examples = [
    { description: 'Remove one key', command: '<%= config.bin %> config rm shop db.url' },
    {
      description: 'Remove all keys of an application, without a prompt',
      command: '<%= config.bin %> config rm shop --recursive --yes',
    },
  ];
  static override args = keyArguments;
  static override flags = {
    recursive: boolean({
      char: 'r',
      aliases: ['R'],
      summary: 'Also remove all keys below KEY.',
    }),
    ...versionFlag('the key'),
    ...missingOkFlag('the key or prefix'),
    ...dryRunFlag,
    ...yesFlag,
    ...configurationRootFlag,
  };

  async run(): Promise<RmResult> {
    const { args, flags } = await this.parse(ConfigRm);
    const { root, version, recursive } = flags;
    const key = joinKey(args.key, args.subkey, ['To remove several keys, run the command for each of them']);
    if (recursive && version !== undefined)
      throw new ZkdError(
        'usage',
        '--version cannot be used with --recursive, because a version belongs to a single key',
      );
    if (recursive && !flags.yes && !this.isDryRun && !this.output.terminal.interactive) {
      throw new ZkdError('usage', `Removing all keys below "${key}" requires confirmation`, {
        suggestions: [cmd`zkd config rm ${key} --recursive --yes ${flags['missing-ok'] ? ['--missing-ok'] : []}`],
      });
    }
    return this.sessions.run(async (session, _, connection) => {
      const found = withEmptyCollections(await readName(session, { root, name: key, signal: this.interruption() }));
      const result = await this.allowMissingIn({ session, connection }, { reason: 'no-key' }, () => {
        if (found.empty.has(key)) return this.#removeCollection(session, root, key, version);
        return recursive ? this.#removeBelow(session, found, key) : this.#removeKey(session, found, key, version);
      });
      return result ?? { changed: [], version: found.revision, dryRun: this.isDryRun, ephemeral: 0 };
    });
  }

  async #removeKey(session: ZooKeeperSession, found: FoundKeys, key: string, version?: number): Promise<RmResult> {
    if (isFolder(found, key)) throw hasKeysBelowError(key, found);
    const stored = selectKey(found, key);
    if (stored.isEphemeral) this.output.printWarning(`"${key}" is an ephemeral znode of a live session`);
    const changes = [{ ...removalOf(stored), expected: version ?? stored.version }];
    // An empty collection that the value has hidden must not take its place.
    const hidesEmptyCollection = found.collections.has(key) && countKeys(found) === 1;
    const collections = hidesEmptyCollection ? [collectionRemovalOf(key)] : [];
    const result = await this.change(session, { root: found.root, changes, collections });
    this.output.summarize(renderChangedKey({ key, action: 'deleted' }, result.dryRun));
    return { ...result, ephemeral: stored.isEphemeral ? 1 : 0 };
  }

  async #removeCollection(session: ZooKeeperSession, root: string, key: string, version?: number): Promise<RmResult> {
    // It has no znode, and so no version that could match.
    const changes = version === undefined ? [] : [{ key, value: null, expected: version }];
    const result = await this.change(session, { root, changes, collections: [collectionRemovalOf(key, false)] });
    this.output.summarize(renderChangedKey({ key, action: 'deleted' }, result.dryRun));
    return { ...result, ephemeral: 0 };
  }

  async #removeBelow(session: ZooKeeperSession, found: FoundKeys, prefix: string): Promise<RmResult> {
    const { root, collections, empty } = found;
    this.reportDenied(found.denied);
    checkHasKeys(found, prefix);
    const keys = [...found.keys.values()];
    const ephemeral = keys.filter(({ isEphemeral }) => isEphemeral);
    const description = `${formatKeyCount(countKeys(found))} below "${prefix}"`;
    const subject = ephemeral.length === 0 ? description : `${description} (${ephemeral.length} ephemeral)`;
    const result = await this.change(session, {
      root,
      changes: keys.map(removalOf),
      collections: Array.from(collections.keys(), (key) => collectionRemovalOf(key, !empty.has(key))),
      steps: ephemeral.map(({ key }) => `${key} is an ephemeral znode of a live session`),
      questions: [{ text: `Remove ${subject}?` }],
    });
    this.output.print(result.changed.map((changed) => renderChangedKey(changed, result.dryRun)));
    this.output.summarize(`${result.dryRun ? 'Would remove' : 'Removed'} ${subject}`);
    if (!result.dryRun) await this.#reportNewKeys(session, root, prefix);
    return { ...result, ephemeral: ephemeral.length };
  }

  async #reportNewKeys(session: ZooKeeperSession, root: string, prefix: string): Promise<void> {
    const { keys } = await readConfiguration(session, { root, prefix, signal: this.interruption() });
    if (keys.size === 0) return;
    const [first] = keys.keys();
    this.output.printWarning(
      `zkd did not remove ${formatKeyCount(keys.size)} that appeared while this command was running, such as "${first}"`,
    );
  }
}

/** Finds the empty collections. One with unreadable keys is left out, because it must stay with them. */
function withEmptyCollections(configuration: Configuration): FoundKeys {
  const collections = selectReadableCollections(configuration);
  return { ...configuration, collections, empty: findEmptyCollections(collections, configuration.keys) };
}

const countKeys = ({ keys, empty }: FoundKeys): number => keys.size + empty.size;

function checkHasKeys(found: FoundKeys, prefix: string): void {
  if (countKeys(found) > 0) return;
  // Without permission to read the keys, it is unknown whether there are any.
  if (found.denied.length > 0) {
    throw new ZkdError('denied', `No permission to read the keys below "${prefix}"`, {
      suggestions: [aboutCredentials('Pass credentials with --auth-file or ZKD_AUTH')],
    });
  }
  throw new ZkdError('not-found', `There are no keys below "${prefix}"`, {
    suggestions: [cmd`zkd config ls`],
    details: { reason: 'no-key', key: prefix },
  });
}

const collectionRemovalOf = (key: string, isImplied = true): CollectionChange => ({ key, type: null, isImplied });

function hasKeysBelowError(prefix: string, { keys, empty }: FoundKeys): ZkdError {
  const content = keys.size > 0 ? formatKeyCount(keys.size + empty.size) : 'an empty list or object';
  const message = `"${prefix}" has no value of its own, but ${content} below it, which only --recursive removes`;
  // The elements of a list are in its folder, and only an export shows empty collections.
  const isList = [...keys.keys(), ...empty.keys()].some((key) => key.startsWith(`${prefix}[`));
  const folder = isList ? (parentOf(prefix) ?? prefix) : prefix;
  const showKeys = empty.size > 0 ? cmd`zkd config export ${folder}` : cmd`zkd config ls ${folder}`;
  return new ZkdError('conflict', message, {
    suggestions: [showKeys, cmd`zkd config rm ${prefix} --recursive`],
    details: { reason: 'not-empty', key: prefix },
  });
}

/** Returns a change that removes the key, but only if the key is unchanged since it was read. */
function removalOf({ key, version, identity }: ConfigurationKey): KeyChange {
  return { key, value: null, expected: version, identity };
}

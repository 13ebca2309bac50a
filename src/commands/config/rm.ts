import { boolean } from '@oclif/core/flags';
import { ConfigurationCommand, type ChangeDocument } from '../../cli/base/configuration-command.js';
import { dryRunFlag, yesFlag } from '../../cli/flags/common/confirm.js';
import { configurationRootFlag } from '../../cli/flags/config/configuration.js';
import { keyArguments } from '../../cli/flags/config/keys.js';
import { versionFlag } from '../../cli/flags/znode/znode.js';
import { joinKey } from '../../cli/input/key-operands.js';
import { formatKeyCount, renderChangedKey } from '../../cli/render/config/configuration.js';
import {
  appOf,
  findEmptyCollections,
  isFolder,
  readConfiguration,
  selectKey,
  type CollectionChange,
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
      const result = await this.allowMissingIn({ session, connection }, { reason: 'no-key' }, () =>
        recursive ? this.#removeBelow(session, root, key) : this.#removeKey(session, root, key, version),
      );
      return result ?? this.#reportMissing(session, root, key);
    });
  }

  /** Returns the result for a key that does not exist. */
  async #reportMissing(session: ZooKeeperSession, root: string, prefix: string): Promise<RmResult> {
    const { revision } = await this.read(session, { root, prefix });
    return { changed: [], version: revision, dryRun: this.isDryRun, ephemeral: 0 };
  }

  async #removeKey(session: ZooKeeperSession, root: string, key: string, version?: number): Promise<RmResult> {
    const configuration = await readConfiguration(session, { root, prefix: key, signal: this.interruption() });
    if (isFolder(configuration, key)) throw hasKeysBelowError(key, countKeys(configuration));
    if (await this.#isEmptyCollection(session, configuration, key))
      return this.#removeCollection(session, root, key, version);
    const found = selectKey(configuration, key);
    if (found.isEphemeral) this.output.printWarning(`"${key}" is an ephemeral znode of a live session`);
    const changes = [{ ...removalOf(found), expected: version ?? found.version }];
    const result = await this.change(session, { root, changes, collections: [collectionRemovalOf(key)] });
    this.output.summarize(renderChangedKey({ key, action: 'deleted' }, result.dryRun));
    return { ...result, ephemeral: found.isEphemeral ? 1 : 0 };
  }

  /** Whether the name stands for `[]` or `{}`. That needs all keys, because the elements of a list are not below it. */
  async #isEmptyCollection(session: ZooKeeperSession, found: Configuration, name: string): Promise<boolean> {
    if (countKeys(found) + found.denied.length > 0 || name === appOf(name)) return false;
    const range = { root: found.root, prefix: appOf(name), signal: this.interruption() };
    const { collections, keys } = await readConfiguration(session, range);
    return findEmptyCollections(collections, keys).has(name);
  }

  async #removeCollection(session: ZooKeeperSession, root: string, key: string, version?: number): Promise<RmResult> {
    // It has no znode, and so no version that could match.
    const changes = version === undefined ? [] : [{ key, value: null, expected: version }];
    const result = await this.change(session, { root, changes, collections: [collectionRemovalOf(key, false)] });
    this.output.summarize(renderChangedKey({ key, action: 'deleted' }, result.dryRun));
    return { ...result, ephemeral: 0 };
  }

  async #removeBelow(session: ZooKeeperSession, root: string, prefix: string): Promise<RmResult> {
    const configuration = await this.read(session, { root, prefix });
    if (await this.#isEmptyCollection(session, configuration, prefix))
      return this.#removeCollection(session, root, prefix);
    checkHasKeys(configuration, prefix);
    const keys = [...configuration.keys.values()];
    const empty = findEmptyCollections(configuration.collections, configuration.keys);
    const ephemeral = keys.filter(({ isEphemeral }) => isEphemeral);
    const description = `${formatKeyCount(keys.length + empty.size)} below "${prefix}"`;
    const subject = ephemeral.length === 0 ? description : `${description} (${ephemeral.length} ephemeral)`;
    const result = await this.change(session, {
      root,
      changes: keys.map(removalOf),
      collections: [prefix, ...configuration.collections.keys()].map((key) =>
        collectionRemovalOf(key, !empty.has(key)),
      ),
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

/** Counts the keys, including empty lists and objects. */
const countKeys = ({ keys, collections }: Configuration): number =>
  keys.size + findEmptyCollections(collections, keys).size;

function checkHasKeys(configuration: Configuration, prefix: string): void {
  if (countKeys(configuration) > 0) return;
  // Without permission to read the keys, it is unknown whether there are any.
  if (configuration.denied.length > 0) {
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

function hasKeysBelowError(prefix: string, count: number): ZkdError {
  const message = `"${prefix}" has no value of its own, but ${formatKeyCount(count)} below it, which only --recursive removes`;
  return new ZkdError('conflict', message, {
    suggestions: [cmd`zkd config ls ${prefix}`, cmd`zkd config rm ${prefix} --recursive`],
    details: { reason: 'not-empty', key: prefix },
  });
}

/** Returns a change that removes the key, but only if the key is unchanged since it was read. */
function removalOf({ key, version, identity }: ConfigurationKey): KeyChange {
  return { key, value: null, expected: version, identity };
}

import { boolean } from '@oclif/core/flags';
import { ConfigurationCommand, type ChangeDocument } from '../../cli/base/configuration-command.js';
import { dryRunFlag, yesFlag } from '../../cli/flags/confirm.js';
import { configurationRootFlag } from '../../cli/flags/configuration.js';
import { keyArgument } from '../../cli/flags/keys.js';
import { versionFlag } from '../../cli/flags/znode.js';
import { getKey, readConfiguration, type KeyChange } from '../../configuration/index.js';
import { ZkdError } from '../../errors.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { asShellWord } from '../../runtime/text/encode-text.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';

export default class ConfigRm extends ConfigurationCommand<ChangeDocument> {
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
  static override description = `Removes one key. The exit code is 3 if there is no such key. With --recursive all keys below the prefix are removed at once, and the key with the name of the prefix, too. The command shows their number and asks first; --yes gives the answer in advance. If somebody changes one of the keys in the meantime, nothing is removed (exit code 4).`;
  static override examples = [
    { description: 'Remove one key', command: '<%= config.bin %> config rm shop/db.url' },
    {
      description: 'Remove an application, in a script',
      command: '<%= config.bin %> config rm shop --recursive --yes',
    },
  ];
  static override args = keyArgument;
  static override flags = {
    ...configurationRootFlag,
    recursive: boolean({ char: 'r', aliases: ['R'], env: 'ZKD_RECURSIVE', summary: 'Also remove all keys below it.' }),
    ...versionFlag('the key'),
    ...dryRunFlag,
    ...yesFlag,
  };

  async run(): Promise<ChangeDocument> {
    const { args, flags } = await this.parse(ConfigRm);
    const { root, version, recursive } = flags;
    const yes = flags.yes || flags['dry-run'];
    if (recursive && version !== undefined)
      throw new ZkdError('usage', 'A version belongs to a single key: give --recursive or --version, not both');
    if (!recursive) {
      const { key } = args;
      return this.inSession(flags, async (session, signal) => {
        const found = await getKey(session, { root, key, signal });
        return this.#remove(session, flags, [{ key, value: null, expected: version ?? found.version }]);
      });
    }
    if (!yes && !this.terminal.interactive) {
      throw new ZkdError('usage', `To remove all keys below "${args.key}" without a terminal, confirm it with --yes`, {
        suggestions: [`zkd config rm ${asShellWord(args.key)} --recursive --yes`],
      });
    }
    return this.inSession(flags, async (session) => {
      const changes = await this.#below(session, root, args.key);
      await this.consent(yes, `Remove ${changes.length} ${changes.length === 1 ? 'key' : 'keys'} below "${args.key}"?`);
      return this.#remove(session, flags, changes);
    });
  }

  async #remove(
    session: ZooKeeperSession,
    { root, 'dry-run': isDryRun }: { readonly root: string; readonly 'dry-run': boolean },
    changes: readonly KeyChange[],
  ): Promise<ChangeDocument> {
    const result = await (isDryRun ? foresee(session, root, changes) : this.change(session, root, changes));
    for (const { key, action } of result.changed) this.print(`${key}: ${isDryRun ? 'would be ' : ''}${action}`);
    return result;
  }

  async #below(session: ZooKeeperSession, root: string, prefix: string): Promise<KeyChange[]> {
    const { keys, denied } = await this.read(session, { root, prefix });
    // Without permission to read the keys, it is unknown whether there are any.
    if (keys.size === 0 && denied.length > 0) {
      throw new ZkdError('denied', `No permission to read the keys below "${prefix}"`, {
        suggestions: ['--auth-file FILE, or ZKD_AUTH'],
      });
    }
    if (keys.size === 0)
      throw new ZkdError('not-found', `There is no key below "${prefix}"`, { suggestions: ['zkd config ls'] });
    return Array.from(keys.values(), ({ key, version }) => ({ key, value: null, expected: version }));
  }
}

async function foresee(
  session: ZooKeeperSession,
  root: string,
  changes: readonly KeyChange[],
): Promise<ChangeDocument> {
  const [first] = changes;
  const { keys, revision } = await readConfiguration(session, { root, prefix: first?.key });
  if (first && keys.get(first.key)?.version !== first.expected)
    throw new ZkdError('conflict', `Key "${first.key}" has another version`, { details: { reason: 'bad-version' } });
  return { changed: changes.map(({ key }) => ({ key, action: 'deleted' })), version: revision };
}

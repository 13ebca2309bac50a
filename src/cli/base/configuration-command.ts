/**
 * The base class of the `config` commands. It reads keys and reports unreadable ones, changes keys, and hides secrets.
 */
import {
  changeKeys,
  compareWithFile,
  findSecrets,
  listFileWarnings,
  parseFile,
  prefixOf,
  previewKeys,
  readConfiguration,
  type ChangedKey,
  type ChangeResult,
  type KeyComparison,
  type Configuration,
  type ConfigurationFile,
  type CollectionChange,
  type FileOptions,
  type KeyRange,
  type KeyChange,
  type KeyDifference,
} from '../../services/configuration/index.js';
import { ZkdError } from '../../errors.js';
import { executeChange, type ChangePlan } from '../../runtime/change.js';
import { declareSelf } from '../../servers/sessions/index.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import { setExitCode } from '../exit-code.js';
import { readInput } from '../flags/znode/znode.js';
import { renderDifference, renderKey } from '../render/config/configuration.js';
import { SessionCommand } from './session-command.js';
import { formatCount } from '../../runtime/text/plural.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';

/** The JSON document with the outcome for each key. */
export interface ChangeDocument {
  readonly changed: readonly ChangedKey[];
  /** The revision of the configuration that contains the changes. In a dry run, this is the current revision. */
  readonly version: number;
  readonly dryRun: boolean;
}

interface KeysPlan extends Pick<ChangePlan<ChangeDocument>, 'steps' | 'questions'> {
  readonly root: string;
  readonly changes: readonly KeyChange[];
  readonly collections?: readonly CollectionChange[];
  /** Whether the user has already confirmed the change with a flag other than `--yes`. */
  readonly isConfirmed?: boolean;
}

interface DifferenceOptions {
  readonly root: string;
  readonly 'show-secrets': boolean;
  readonly isBrief?: boolean;
}

/** Throws `usage` for a file of Spring without `--app`, because its top-level keys would become applications. */
function rejectSpringFile({ apps, values }: ConfigurationFile, { app, format }: FileOptions): void {
  if (app !== undefined || format === 'plain-yaml' || !apps.has('spring')) return;
  const name = values.get('spring/application.name')?.toString() ?? 'NAME';
  throw new ZkdError(
    'usage',
    "The file looks like Spring's application.yml, whose top-level keys are not applications",
    {
      suggestions: [
        advice`Run the same command with ${cmd`--app ${name}`}`,
        'If a YAML or JSON file has an application called "spring", pass --format plain-yaml',
      ],
    },
  );
}

export abstract class ConfigurationCommand<Result extends object> extends SessionCommand<Result> {
  /** Reads the keys below a prefix. If some are unreadable, warns about them and sets the exit code `partial`. */
  protected async read(session: ZooKeeperSession, { root, prefix }: KeyRange): Promise<Configuration> {
    const configuration = await readConfiguration(session, { root, prefix, signal: this.interruption() });
    this.reportDenied(configuration.denied);
    return configuration;
  }

  protected reportDenied(denied: readonly string[]): void {
    for (const path of denied) this.output.printWarning(`"${path}" cannot be read and was skipped`);
    if (denied.length > 0) setExitCode('partial');
  }

  /**
   * Shows, confirms and applies the changes, either all of them or none. With `--dry-run`, returns what would change.
   */
  protected async change(
    session: ZooKeeperSession,
    { root, changes, collections, steps = [], questions = [], isConfirmed = false }: KeysPlan,
  ): Promise<ChangeDocument> {
    const options = { ...this.changeOptions, ...(isConfirmed && { yes: true }) };
    const { dryRun, yes } = options;
    const by = declareSelf(this.context.env).toString();
    const preview = (): Promise<ChangeResult> => previewKeys(session, { root, changes, collections });
    const apply = (): Promise<ChangeResult> => changeKeys(session, { root, changes, collections, by });
    // Validate the change first, so that the user is not asked to confirm a change that will be rejected. If there is
    // no prompt, the validation in `changeKeys` is early enough.
    if (questions.length > 0 && !yes && !dryRun) await preview();
    const { changed, revision, untyped, typedCount } = await executeChange(
      { steps, questions, preview, apply },
      options,
    );
    if (typedCount !== undefined)
      this.output.printInfo(`Stored the types of ${formatCount(typedCount, 'unchanged key')}`);
    if (untyped)
      this.output.printWarning(
        `No permission to store the types of ${formatCount(untyped.length, 'key')}, such as "${untyped[0]}". That requires the permission to write them, and for the first type in a secret folder also the admin permission`,
      );
    return { changed, version: revision, dryRun };
  }

  /**
   * Reads and parses a file, or stdin for `-`, and warns about likely mistakes in it. With the option `app`, all its
   * keys belong to that application.
   */
  protected async readFile(path: string, options: FileOptions): Promise<ConfigurationFile> {
    const bytes = await readInput(path, this.context.stdin, { label: 'The file', maxKilobytes: 16 * 1024 });
    const file = await parseFile(bytes, path === '-' ? 'standard input' : path, options);
    rejectSpringFile(file, options);
    for (const warning of listFileWarnings(file)) this.output.printWarning(warning);
    return file;
  }

  /** Compares a file with the stored configuration of the applications that it names. */
  protected async compare(session: ZooKeeperSession, root: string, file: ConfigurationFile): Promise<KeyComparison> {
    const range = { root, prefix: prefixOf(file.apps), signal: this.interruption() };
    return compareWithFile(await readConfiguration(session, range), file);
  }

  /**
   * Returns one line for each difference. Secret values are included only with `--show-secrets`. With `isBrief`, the
   * lines contain no values at all.
   */
  protected async describeDifferences(
    session: ZooKeeperSession,
    differences: readonly KeyDifference[],
    { root, 'show-secrets': showsSecrets, isBrief = false }: DifferenceOptions,
  ): Promise<string[]> {
    if (this.output.isJson) return [];
    if (isBrief) return differences.map((difference) => renderKey(difference, this.output.style.stdout));
    const keys = differences.map(({ key }) => key);
    const storedKeys = new Map(differences.flatMap(({ key, before }) => (before ? [[key, before]] : [])));
    const secrets = showsSecrets ? new Set() : await findSecrets(session, { root, keys, known: storedKeys });
    return differences.map((difference) =>
      renderDifference(difference, secrets.has(difference.key), this.output.style.stdout),
    );
  }
}

/** Builds the request of `cluster up` and `cluster run` from their flags, variables and files. */
import type { InferredFlags } from '@oclif/core/interfaces';
import {
  DEFAULT_CLUSTER,
  explicitName,
  readSpecFile,
  type ExplicitSettings,
  type UpRequest,
} from '../../cluster/index.js';
import { ZkdError } from '../../errors.js';
import type { NamedSource } from '../flags/cluster/member.js';
import { mergeExplicitSettings, overrideSettings } from '../flags/cluster/settings.js';
import type { upFlags } from '../flags/cluster/up.js';
import type { Output } from '../output/output.js';
import type { Targets } from '../target/targets.js';
import type { Invocation } from './invocation.js';

export interface UpInput {
  readonly mode: UpRequest['mode'];
  readonly args: { readonly name?: string };
  readonly flags: Omit<InferredFlags<typeof upFlags>, 'replace-host'> & {
    readonly 'replace-host'?: UpRequest['replaceHost'];
    readonly cluster?: string;
    readonly 'allow-downgrade'?: boolean;
    readonly 'from-member'?: NamedSource;
    readonly 'no-create'?: boolean;
  };
  /** The name of a temporary ensemble. It takes the place of ZKD_CLUSTER and of the default name. */
  readonly temporaryName?: string;
}

interface InputContext {
  readonly invocation: Invocation;
  readonly output: Output;
  readonly targets: Pick<Targets, 'useEnsemble'>;
}

/** Returns the request, and makes its ensemble the command's target. */
export async function readUpRequest(input: UpInput, context: InputContext): Promise<UpRequest> {
  const { mode, flags, temporaryName } = input;
  for (const flag of ['rebuild', 'rotate-keys'] as const)
    if (mode === 'run' && flags[flag])
      throw new ZkdError('usage', `--${flag} requires an existing ensemble: use it with "cluster up"`);
  const file = flags.file === undefined ? { settings: {} } : await readSpecFile(flags.file);
  const name = chooseName(input, file.name, context) ?? temporaryName ?? DEFAULT_CLUSTER;
  context.targets.useEnsemble(name);
  const zooCfg = await readZooCfg(flags['zoo-cfg'], context.output);
  const explicitSettings = mergeExplicitSettings(flags, overrideSettings(file.settings, zooCfg));
  return {
    name,
    mode: mode,
    mustExist: flags['no-create'],
    explicitSettings,
    pull: flags.pull,
    wait: flags.wait,
    timeoutMs: flags.timeout,
    keepOnFailure: flags['keep-on-failure'],
    acceptDataLoss: flags['accept-data-loss'],
    dryRun: flags['dry-run'],
    yes: flags.yes,
    allowPlain: flags['allow-plain'],
    allowDowngrade: flags['allow-downgrade'],
    rotateKeys: flags['rotate-keys'],
    rebuild: flags.rebuild,
    ...flags['from-member'],
    replaceHost: flags['replace-host'],
  };
}

async function readZooCfg(path: string | undefined, output: Output): Promise<ExplicitSettings> {
  if (path === undefined) return {};
  const { readZooCfgFile } = await import('./zoo-cfg-file.js');
  const { settings, skipped, activated } = await readZooCfgFile(path);
  for (const [alternative, keys] of skipped)
    output.printWarning(`Skipped ${keys.join(', ')} in ${path}: ${alternative}`);
  for (const key of activated)
    output.printWarning(
      `ZooKeeper ignores ${key} in ${path}, but zkd applies it. To keep the old behaviour, remove that line`,
    );
  return settings;
}

/** Returns the name from the command line, from ZKD_CLUSTER or from the settings file, in this order. */
function chooseName(
  { args, flags, temporaryName }: UpInput,
  nameInFile: string | undefined,
  { invocation, output }: InputContext,
): string | undefined {
  const isFlagExplicit = invocation.isExplicit('cluster');
  const flag = isFlagExplicit || temporaryName === undefined ? flags.cluster : undefined;
  const name = explicitName({ argument: args.name, flag, isFlagExplicit }) ?? nameInFile;
  if (nameInFile === undefined) return name;
  const nameOnCommandLine = args.name ?? (isFlagExplicit ? flags.cluster : undefined);
  if (nameOnCommandLine !== undefined && nameOnCommandLine !== nameInFile) {
    throw new ZkdError(
      'usage',
      `The ensemble name "${nameOnCommandLine}" conflicts with the name "${nameInFile}" in ${flags.file}`,
    );
  }
  if (name !== nameInFile)
    output.printWarning(
      `ZKD_CLUSTER selects ensemble "${name}", so the name "${nameInFile}" in ${flags.file} is ignored`,
    );
  return name;
}

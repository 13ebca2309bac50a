/** Determines the deliveries that the arguments and flags of `config sync` ask for. */
import { ZkdError } from '../../errors.js';
import { asUtf8 } from '../../runtime/text/decode-text.js';
import {
  findRepeatedDeliveries,
  groupByFormat,
  keysSource,
  TEMPLATE_SIZE_LIMIT,
  templateSource,
  type DeliveryOverrides,
  type DeliverySpec,
  type LookupContext,
} from '../../services/configuration/index.js';
import { deliveryRulesOf, desiredTargetsOf, type DeliveryFlagValues } from '../flags/config/delivery.js';
import { readInput } from '../flags/znode/znode.js';
import type { Invocation } from './invocation.js';

/** The settings in which the deliveries of one command can differ. */
export type SelectedDelivery = Pick<DeliverySpec, 'selector' | 'source' | 'roots' | 'owner' | 'after'>;

/** Returns the deliveries. It calls `lookUp` only if they depend on earlier ones. */
export type DeliveryFinder = (lookUp: LookUp) => Promise<readonly SelectedDelivery[]>;
type LookUp = <T>(work: (context: LookupContext) => Promise<T>) => Promise<T>;

interface SyncFlagValues extends DeliveryFlagValues, Pick<DeliveryOverrides, 'format'> {
  readonly template?: string;
  readonly root: string;
  readonly registry: string;
}

interface SyncInput {
  readonly prefixes: readonly string[];
  readonly flags: SyncFlagValues;
  readonly invocation: Invocation;
  readonly stdin: Parameters<typeof readInput>[1];
}

/** Checks the flags and reads the template, which needs neither ZooKeeper nor the engine. */
export async function readSyncInput({ prefixes, flags, invocation, stdin }: SyncInput): Promise<DeliveryFinder> {
  const { service, template, format, root, registry } = flags;
  const hasSource = prefixes.length > 0 || template !== undefined;
  if (!hasSource && service !== undefined) return createRepetition(service, flags, invocation);
  const desired = desiredTargetsOf(flags);
  if (!hasSource) throw new ZkdError('usage', 'Nothing to deliver: pass PREFIX or --template FILE');
  const { owner, after } = deliveryRulesOf(flags);
  const settings = { owner, after, roots: { root, registry } };
  if (template !== undefined) {
    if (prefixes.length > 0) throw new ZkdError('usage', 'PREFIX cannot be used with --template');
    const source = templateSource(asUtf8(await readInput(template, stdin, TEMPLATE_SIZE_LIMIT)));
    return async () => [{ ...settings, selector: desired, source }];
  }
  return async (lookUp) => {
    const groups =
      format === undefined ? await lookUp((context) => groupByFormat(desired, context)) : new Map([[format, desired]]);
    return [...groups].map(([chosen, targets]) => ({
      ...settings,
      selector: targets,
      source: keysSource(prefixes, chosen),
    }));
  };
}

/** Only flags on the command line override the stored settings. A variable was probably meant for other deliveries. */
function createRepetition(service: string, flags: SyncFlagValues, { isExplicit }: Invocation): DeliveryFinder {
  const { after } = deliveryRulesOf(flags);
  const owner = { ...(isExplicit('mode') && { mode: flags.mode }), ...(isExplicit('owner') && flags.owner) };
  const overrides: DeliveryOverrides = {
    root: isExplicit('root') ? flags.root : undefined,
    format: isExplicit('format') ? flags.format : undefined,
    owner: Object.keys(owner).length > 0 ? owner : undefined,
    after: after.kind === 'nothing' ? undefined : after,
  };
  return async (lookUp) => {
    const repeated = await lookUp((context) =>
      findRepeatedDeliveries({ service, path: flags.path }, overrides, context),
    );
    return repeated.map((delivery) => ({
      selector: { kind: 'service', service, path: delivery.path },
      source: delivery.source,
      roots: { root: delivery.root, registry: flags.registry },
      owner: delivery.owner,
      after: delivery.after,
    }));
  };
}

/**
 * Recognises the znodes of Dubbo's registration by interface. A provider is the znode `ROOT/INTERFACE/providers/URL`,
 * whose encoded name is the whole record. Pure.
 */
import { urlDecodeName } from '../../../runtime/text/url-decode.js';
import { nodeName, parentPath } from '../../../zookeeper/index.js';
import { isInstancePath } from './registry-paths.js';

export interface Provider {
  /** The address, followed by the group and the version, because one port may serve several of them. */
  readonly id: string;
  readonly host: string;
  readonly port: string | undefined;
  readonly parameters: Readonly<Record<string, string>>;
  readonly tags: readonly string[];
  /** The weight in relation to Dubbo's default, or NaN if it is not a number. */
  readonly weight: number;
  readonly isEnabled: boolean;
}

const DEFAULT_WEIGHT = 100;
/** The parameters that a consumer must match. */
const SELECTORS = ['group', 'version'];
/** Node's URL parser does not fit, because it removes default ports and rewrites ambiguous addresses. */
const PROVIDER_URL = /^([\w+.-]+):\/\/(?:[^/?]*@)?(([^/?]*?)(?::(\d+))?)(?:\/[^?]*)?(?:\?(.*))?$/s;
const INTERFACE_FOLDER = /\/(?:providers|consumers|routers|configurators)$/;
const SHARED_FOLDER = /\/dubbo\/(?:config|mapping|metadata)\/[^/]+$/;

/** Whether Dubbo uses this path, which is at the depth of an instance, for something other than an instance. */
export const isDubboFolder = (path: string): boolean => INTERFACE_FOLDER.test(path) || SHARED_FOLDER.test(path);

export const isProvidersFolder = (root: string, path: string): boolean =>
  nodeName(path) === 'providers' && isInstancePath(root, path);

export const isProviderPath = (root: string, path: string): boolean => isProvidersFolder(root, parentPath(path) ?? '/');

/** Parses the name of a provider's znode, without validating its address. Returns undefined if it is not a URL. */
export function parseProvider(node: string): Provider | undefined {
  const url = PROVIDER_URL.exec(urlDecodeName(node));
  if (!url) return undefined;
  const [, protocol = '', address = '', host = '', port, query] = url;
  const parameters = Object.fromEntries(new URLSearchParams(query));
  const { weight, enabled, disabled } = parameters;
  const selectors = SELECTORS.filter((name) => parameters[name]);
  return {
    id: [address, ...selectors.map((name) => parameters[name])].join(':'),
    host: host.replace(/^\[(.*)\]$/, '$1'),
    port,
    parameters: { ...parameters, protocol },
    tags: selectors.map((name) => `${name}=${parameters[name]}`),
    weight: Math.max(0, Number(weight || DEFAULT_WEIGHT)) / DEFAULT_WEIGHT,
    isEnabled: disabled ? disabled !== 'true' : enabled !== 'false',
  };
}

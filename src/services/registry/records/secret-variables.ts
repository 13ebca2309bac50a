/** Keeps secret `SERVICE_` variables out of the metadata of records, which every client can read. Pure. */
import type { ContainerDetails } from '../../../engine/index.js';
import { isSecretVariable } from '../../../runtime/text/application-secrets.js';

type Variables = ContainerDetails['env'];

/** Matches the variables that become metadata, unlike those that describe the instance. */
const METADATA_VARIABLE = /^SERVICE_(?!(\d+_)?(NAME|ID|TAGS|IGNORE)$)/;

const isSecretMetadata = ([name, value]: readonly [string, string]): boolean =>
  METADATA_VARIABLE.test(name) && isSecretVariable(name, value);

export const withoutSecretMetadata = (env: Variables): Variables =>
  Object.fromEntries(Object.entries(env).filter((variable) => !isSecretMetadata(variable)));

/** Returns a warning that names the secret variables, unless there are none or labels override them. */
export function describeSecretMetadata(
  { env, labels }: Pick<ContainerDetails, 'env' | 'labels'>,
  service: string,
): string[] {
  const secrets = Object.entries(env).filter(isSecretMetadata);
  const names = secrets.map(([name]) => name).filter((name) => !(name in labels));
  if (names.length === 0) return [];
  return [
    `The records of "${service}" omit variables that look secret: ${names.sort().join(', ')}. To publish one, set a label with the same name`,
  ];
}

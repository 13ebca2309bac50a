/** Reads the files of pods that are down through the helper pods that a runbook has started beside them. */
import { ifAvailable, type ServerSetup, type Scope } from '../../servers/access/index.js';
import { readCopy, type Comparison, type ServerCopy } from '../../servers/copies/index.js';
import { HELPER_CONTAINER, loadKubePlatform, type Kubectl } from '../../servers/kubernetes/index.js';
import { Stock } from '../../zookeeper/files/index.js';

interface StoppedServer {
  readonly name: string;
  readonly address: { readonly host: string; readonly port: number };
}

/** The settings that all members share, and that the comparison of their files uses. */
const SHARED_SETTINGS = ['tickTime', 'syncLimit'];

/** Adds the copies that helpers can read. A helper has no configuration, so it gets the folders of the other pods. */
export async function addHelperCopies(
  comparison: Comparison,
  stopped: readonly StoppedServer[],
  kubectl: Kubectl,
  scope: Scope,
): Promise<Comparison> {
  const { stock, unread } = comparison;
  const [model] = stock.copies;
  const isCertain = new Set(stock.copies.map(({ dataFolders }) => String(dataFolders))).size === 1;
  if (!model || !isCertain) return comparison;
  const settings = new Map([...model.settings].filter(([key]) => SHARED_SETTINGS.includes(key)));
  const facts = { settings, dataFolders: model.dataFolders, members: new Map() };
  const results = await Promise.all(
    stopped.filter(({ name }) => unread.has(name)).map((server) => readThroughHelper(server, facts, kubectl, scope)),
  );
  const copies = results.flatMap((copy) => copy ?? []);
  if (copies.length === 0) return comparison;
  const remaining = [...unread].filter(([name]) => !copies.some((copy) => copy.name === name));
  return { stock: new Stock<ServerCopy>([...stock.copies, ...copies]), unread: new Map(remaining) };
}

async function readThroughHelper(
  { name, address }: StoppedServer,
  facts: ServerSetup,
  kubectl: Kubectl,
  scope: Scope,
): Promise<ServerCopy | undefined> {
  const { createKubePlatform } = await loadKubePlatform();
  const pod = { name: `${address.host}-recovery`, container: HELPER_CONTAINER, port: address.port, dnsName: undefined };
  const platform = createKubePlatform(kubectl, { ...kubectl.scope, name: pod.name, pods: [pod] });
  const access = platform.accessTo({ host: pod.name, port: pod.port }, {});
  return ifAvailable(await readCopy({ name, access, facts }, 'recovery', scope));
}

/** Replaces a guessed client port with the one in the servers' configuration, or among their sockets. */
import {
  findClientPorts,
  ifAvailable,
  readProcessFacts,
  selectClientPort,
  toNetworkSettings,
  Unavailable,
} from '../access/index.js';
import { Kubectl, type KubectlEnvironment } from './kubectl.js';
import type { LayoutChoice } from './layout.js';
import { createKubePlatform } from './platform.js';
import { addressOfPod, type ServerPod, type Workload } from './workload.js';

const NO_PORT = new Unavailable('it has no client port');

/** Returns the workload with the configured port, or else with the reason why its port remains a guess. */
export async function withConfiguredPort(
  workload: Workload,
  { usesTls, flagPrefix, configFile }: LayoutChoice,
  environment: KubectlEnvironment,
): Promise<Workload> {
  const platform = createKubePlatform(new Kubectl(workload, environment), workload);
  const finished = new AbortController();
  const signal = AbortSignal.any([environment.signal, finished.signal]);
  const readPort = async (pod: ServerPod): Promise<number | Unavailable> => {
    const options = {
      configFile: configFile?.replaceAll('%h', pod.name),
      timeoutMs: environment.timeoutMs,
      interruption: () => signal,
    };
    const access = platform.accessTo(addressOfPod(pod), options);
    const facts = await readProcessFacts(access);
    const configured = facts instanceof Unavailable ? facts : selectClientPort(toNetworkSettings(facts), usesTls);
    // If the shell has failed, a second one would only take as long again.
    if (typeof configured === 'number' || configured?.cause || usesTls) return configured ?? NO_PORT;
    const [only, other] = ifAvailable(await findClientPorts(access))?.ports ?? [];
    return only && !other ? only.port : (configured ?? NO_PORT);
  };
  const guessed = workload.pods.filter(({ isPortGuessed }) => isPortGuessed);
  const port = await findFirstPort(guessed.map(readPort)).finally(() => finished.abort());
  if (port instanceof Unavailable) return { ...workload, portGuess: { reason: port.reason, flagPrefix } };
  const pods = workload.pods.map((pod) => (pod.isPortGuessed ? { ...pod, port, isPortGuessed: false } : pod));
  return { ...workload, pods };
}

/** Returns the first port that is read, so that a pod on an unreachable node delays nothing. */
function findFirstPort(reads: readonly Promise<number | Unavailable>[]): Promise<number | Unavailable> {
  const afterAll = Promise.all(reads).then(([first = NO_PORT]) => first);
  const successes = reads.map(async (read) => {
    const port = await read;
    return port instanceof Unavailable ? afterAll : port;
  });
  return Promise.race([...successes, afterAll]);
}

/** Explains the outage of a server on a host whose process has ended. Pure. */
import { findOutageFault } from '../checks/log.js';
import { adviseLaterStart } from '../checks/safe-start.js';
import type { Facts } from '../facts.js';
import { fail, ranked, STALL_SYMPTOMS, type Finding } from '../finding.js';
import { isResponding } from '../members.js';
import type { ServerFacts } from '../server-facts.js';
import { listObstacles } from './obstacles.js';

/** Returns whether a server's configuration was found on its host, but not its process. */
export function hasNoProcess(server: ServerFacts): boolean {
  const { runsIn, processFacts, startFacts, respondsLocally } = server;
  if (runsIn !== 'host' || isResponding(server) || !processFacts?.configFile || processFacts.process) return false;
  const isOtherListener = startFacts?.seesAllProcesses === true && !respondsLocally;
  return processFacts.listeningHosts.length === 0 || isOtherListener;
}

export function reportStoppedProcess(server: ServerFacts, facts: Facts): Finding | undefined {
  if (!hasNoProcess(server)) return undefined;
  const obstacles = listObstacles(server);
  if (obstacles.length === 0 && findOutageFault(server)?.scope === 'fatal') return undefined;
  const finding = fail(
    ['its process is not running', ...obstacles.map(({ cause }) => cause)].join(', and '),
    ...obstacles.map(({ fix }) => fix),
    adviseLaterStart(server, facts) ?? `Start the server ${server.name}, with systemctl or zkServer.sh`,
  );
  // This does not explain the errors in its own log, which may show why it has stopped.
  return ranked(finding, { rank: 'fact', explains: ['quorum', 'peer-unreachable', ...STALL_SYMPTOMS] });
}

/** Explains the outage of a server on a host whose process has ended, and what may keep it from starting. Pure. */
import { advice, cmd, type Suggestion } from '../../../runtime/text/suggestion.js';
import { groupServerMessages } from '../../../servers/server-log/catalog/index.js';
import { hostOf } from '../../../servers/sessions/index.js';
import { findOutageFault } from '../checks/log.js';
import { fail, ranked, STALL_SYMPTOMS, type Finding } from '../finding.js';
import { isResponding } from '../members.js';
import type { ServerFacts } from '../server-facts.js';

interface Obstacle {
  readonly cause: string;
  readonly fix: Suggestion;
}

/** Returns whether a server's configuration was found on its host, but not its process. */
export function hasNoProcess(server: ServerFacts): boolean {
  const { runsIn, processFacts } = server;
  if (runsIn !== 'host' || isResponding(server) || !processFacts?.configFile) return false;
  return !processFacts.process && processFacts.listeningHosts.length === 0;
}

export function reportStoppedProcess(server: ServerFacts): Finding | undefined {
  if (!hasNoProcess(server) || findOutageFault(server)) return undefined;
  const obstacles = [...findStalePidFile(server), ...findMissingJava(server)];
  const finding = fail(
    ['its process is not running', ...obstacles.map(({ cause }) => cause)].join(', and '),
    ...obstacles.map(({ fix }) => fix),
    `Start the server ${server.name}, with systemctl or zkServer.sh`,
  );
  // This does not explain the errors in its own log, which may show why it has stopped.
  return ranked(finding, { rank: 'fact', explains: ['quorum', 'peer-unreachable', ...STALL_SYMPTOMS] });
}

function findStalePidFile({ name, processFacts }: ServerFacts): Obstacle[] {
  const file = processFacts?.stalePidFile;
  if (file === undefined) return [];
  const cause = 'its pid file names another process, so zkServer.sh reports "already running"';
  const fix = advice`Do not run "zkServer.sh stop", which would end that process. On ${hostOf(name)}, run: ${cmd`rm ${file}`}`;
  return [{ cause, fix }];
}

/** A service may have other variables than the shell, so any cause in the log is more reliable. */
function findMissingJava({ name, processFacts, log }: ServerFacts): Obstacle[] {
  if (!processFacts?.isJavaMissing) return [];
  if (log && groupServerMessages(log).some(({ nature, isRecent }) => nature === 'cause' && isRecent)) return [];
  const cause = "Java is likely missing, because it is neither in JAVA_HOME nor on the shell's PATH";
  return [
    { cause, fix: `Unless its service has a Java of its own, install Java on ${hostOf(name)} or correct JAVA_HOME` },
  ];
}

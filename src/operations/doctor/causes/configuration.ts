/** Finds the mistakes in ids and addresses that keep members from reaching each other. Pure. */
import { isLoopback } from '../../../runtime/loopback.js';
import { advice, cmd, inNewContainer, type Suggestion } from '../../../runtime/text/suggestion.js';
import { normalizeHost } from '../../../servers/member-lists/index.js';
import { IMAGES, MEMBERS_KEY } from '../../../servers/images/index.js';
import { configFileOf, imageOf, variableFor } from '../definition/config-source.js';
import { hasNewerConfig } from '../changed-config.js';
import type { Explanation } from '../checks/log.js';
import { warnAboutSharers } from '../checks/set-aside.js';
import type { Facts } from '../facts.js';
import { andRecreate, suggestVariable } from '../suggest-change.js';
import { findActualId, findExpectedId, findMember, isResponding, labelOf, readMemberLines } from '../members.js';
import type { ServerFacts } from '../server-facts.js';
import { findStorage } from '../storage.js';
import { explainWrongInterface } from './addresses.js';
import { suggestStart } from './container.js';

export const explainConfiguration = (server: ServerFacts, facts: Facts): Explanation | undefined =>
  explainWrongId(server, facts) ??
  explainRemovedAddress(server, facts) ??
  explainLoopback(server, facts) ??
  explainWrongInterface(server, facts);

function explainWrongId(server: ServerFacts, { servers }: Facts): Explanation | undefined {
  const actual = findActualId(server);
  const expected = findExpectedId(server);
  if (actual === undefined || expected === undefined || actual === expected) return undefined;
  const twin = servers.find((other) => other !== server && findActualId(other) === actual);
  if (server.hasCommitted && !twin) return undefined;
  return {
    cause: `its myid is ${actual}${twin ? `, like that of ${labelOf(twin)}` : ''}, but its own line is server.${expected}`,
    fixes: suggestId(server, actual, expected),
  };
}

function suggestId(server: ServerFacts, actual: number, expected: number): Suggestion[] {
  const env = server.runtime?.env ?? {};
  const { id: name, rewritesId } = imageOf(server) ?? IMAGES.official;
  if (rewritesId && env[name]) return [inNewContainer(suggestVariable(server, { name, value: String(expected) }))];
  const folder = server.settings.get('dataDir') ?? env['ZOO_DATA_DIR'] ?? 'dataDir';
  const variable = env[name] === String(actual) ? `, and use ${name}=${expected} when you recreate it` : '';
  const write = `Write ${expected} to ${folder}/myid of ${labelOf(server)}${variable}`;
  const file = `${folder}/myid`;
  if (findStorage(server, file).mountPoint === file)
    return [inNewContainer(andRecreate(server, `Mount a file of its own that contains ${expected} at ${file}`))];
  // The other container would read the new id too.
  const precautions = warnAboutSharers(server);
  if (precautions.length > 0) return precautions;
  // Unlike `docker exec`, this also works while the container is stopped.
  const copy = cmd`docker cp myid ${labelOf(server)}:${file}`;
  const canCopy = server.runtime?.container !== undefined && folder.startsWith('/');
  return [canCopy ? advice`${write}: echo ${expected} >myid && ${copy}` : write, ...suggestStart(server)];
}

/** A server without a quorum reports no members, but its log shows which addresses it uses. */
function explainRemovedAddress(server: ServerFacts, facts: Facts): Explanation | undefined {
  if (!server.isLooking || !hasNewerConfig(server)) return undefined;
  const listed = readMemberLines(server).map(({ host }) => normalizeHost(host));
  for (const { scope, address, peer, precedesLastStart } of server.log?.findings ?? []) {
    if (scope !== 'peer' || address === undefined || precedesLastStart) continue;
    const member = peer === undefined ? undefined : findMember(facts, peer);
    // No address reaches a member that is down.
    if (peer !== undefined && !(member && isResponding(member))) continue;
    const hosts = address
      .replace(/:\d+\W*$/, '')
      .split('/')
      .filter(Boolean)
      .map(normalizeHost);
    if (listed.length === 0 || hosts.some((host) => listed.includes(host))) continue;
    const file = server.runtime?.container && configFileOf(server);
    return {
      cause: `it still connects to ${hosts[0]}, which has been removed from its server.N lines since its start`,
      fixes: [`Restart ZooKeeper on ${labelOf(server)}, so that it reads ${file ?? 'its zoo.cfg'} again`],
    };
  }
  return undefined;
}

function explainLoopback(server: ServerFacts, { servers }: Facts): Explanation | undefined {
  if (!servers.some(({ isLooking }) => isLooking)) return undefined;
  const id = findActualId(server);
  const lines = readMemberLines(server);
  const own = lines.find((line) => line.id === id);
  if (!own || !server.processFacts?.loopbackPorts.includes(own.electionPort ?? NaN)) return undefined;
  // Members on one host may reach each other on loopback under any name.
  const hasRemotePeer = lines.some(
    ({ host, electionPort }) => !isLoopback(host) && electionPort === own.electionPort && host !== own.host,
  );
  if (!hasRemotePeer) return undefined;
  const host = isLoopback(own.host) ? own.host : 'a name that resolves to loopback';
  const variable = variableFor(server, MEMBERS_KEY);
  const fix = variable
    ? inNewContainer(andRecreate(server, `Use 0.0.0.0 as the host in its own entry of ${variable.name}`))
    : 'Use 0.0.0.0 as the host in its own server.N line, and restart it';
  return { cause: `its own server.N line has ${host}, so the other members cannot reach it`, fixes: [fix] };
}

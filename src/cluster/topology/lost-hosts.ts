/** Members on a swarm whose hosts are lost, and what to do about them. Pure. */
import { isAway, type SwarmHost } from '../../engine/index.js';
import { wantedMembers, type MemberHost, type WantedMember } from '../model/members.js';
import { advice, cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import type { EnsembleRecord } from '../model/record.js';

export interface LostHost {
  readonly member: WantedMember;
  readonly host: MemberHost;
  /** It was removed from the swarm. One that is only down may come back, or still run behind a broken network. */
  readonly isGone: boolean;
}

/** The part of an observed ensemble that shows which hosts are lost. */
interface Seen {
  readonly record: EnsembleRecord | undefined;
  readonly hosts?: readonly SwarmHost[];
}

export function lostHosts({ record, hosts }: Seen): LostHost[] {
  if (!record || !hosts) return [];
  return wantedMembers(record).flatMap((member) => {
    const found = hosts.find(({ id }) => id === member.host?.id);
    return member.host && (!found || isAway(found)) ? [{ member, host: member.host, isGone: !found }] : [];
  });
}

export const isHostGone = (seen: Seen, id: number): boolean =>
  lostHosts(seen).some(({ member, isGone }) => isGone && member.id === id);

/** A free host for each lost one, as far as there are any: of the same name, or else where `--spread` wants it. */
export function successorsOf(
  lost: readonly MemberHost[],
  { record, hosts = [] }: Seen,
): ReadonlyMap<string, SwarmHost> {
  const own = hosts.filter(({ id }) => Object.values(record?.hosts ?? {}).some((host) => host.id === id));
  const free = hosts.filter((host) => host.obstacle === null && !own.includes(host));
  const chosen = new Map(
    lost.flatMap(({ id, name }) => free.filter((host) => host.name === name).map((host) => [id, host] as const)),
  );
  const zoneOf = ({ labels }: SwarmHost): string | undefined => labels[record?.settings.spread ?? ''];
  for (const { id } of lost.filter((host) => !chosen.has(host.id))) {
    const taken = [...own.filter((host) => !isAway(host)), ...chosen.values()];
    const crowd = (host: SwarmHost): number => taken.filter((other) => zoneOf(other) === zoneOf(host)).length;
    const [next] = free
      .filter((host) => taken.every(({ name }) => name !== host.name))
      .sort((a, b) => crowd(a) - crowd(b));
    if (next) chosen.set(id, next);
  }
  return chosen;
}

/** The commands that declare hosts which are down as lost for good. Their names may belong to new hosts too. */
export function howToGiveUp(seen: Seen): Suggestion[] {
  const down = lostHosts(seen)
    .filter(({ isGone }) => !isGone)
    .map(({ host }) => host);
  const names = down.map(({ name }) => name).join(', ');
  const ids = down.map(({ id }) => id);
  return down.length === 0
    ? []
    : [`If ${names} will not come back:`, cmd`docker node demote ${ids}`, cmd`docker node rm --force ${ids}`];
}

export function howToReplace(lost: readonly LostHost[], seen: Seen & { readonly name: string }): Suggestion[] {
  const successors = successorsOf(
    lost.map(({ host }) => host),
    seen,
  );
  return lost.flatMap(({ host, isGone }) => {
    const to = successors.get(host.id)?.name;
    const command = cmd`zkd cluster up ${seen.name} --replace-host ${host.name}=${to ?? 'NEW'}`;
    return [
      ...(isGone ? [] : [`If ${host.name} will not come back:`]),
      to ? command : advice`Add a host to the swarm, then: ${command}`,
    ];
  });
}

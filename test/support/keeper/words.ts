/** The responses of ClickHouse Keeper to four-letter words. */
import type { Socket } from 'node:net';
import type { Keeper, KeeperMember } from './keeper.js';

export const DEFAULT_WORDS = ['conf', 'cons', 'envi', 'mntr', 'ruok', 'srvr'];

const VERSION = 'v24.8.1.1-stable';
/** Keeper's zxids have no epoch. This one would be close to the end of an epoch. */
const ZXID = '0xfff00000';

const toText = (lines: readonly string[]): string => lines.map((line) => `${line}\n`).join('');

/** Returns the response, which is empty for a word that is not allowed. */
export function respondTo(word: string, member: KeeperMember, { words, members }: Keeper, client: Socket): string {
  if (!words.has(word)) return '';
  if (word === 'ruok') return 'imok';
  if (!member.hasLeader) return 'This instance is not currently serving requests';
  // These counts include learners, and members that are down.
  const followers = ['followers', 'synced_followers'].map((key) => `zk_${key}\t${members.length - 1}`);
  const responses: Record<string, string[]> = {
    conf: [`server_id=${member.id}`, `four_letter_word_allow_list=${[...words].join()}`, 'session_timeout_ms=100000'],
    cons: [...member.sessions, [client, -1n] as const].map(formatConnection),
    envi: ['Environment:', `clickhouse.keeper.version=${VERSION}`],
    mntr: [`zk_version\t${VERSION}`, `zk_server_state\t${member.mode}`, ...(member.mode === 'leader' ? followers : [])],
    srvr: [`ClickHouse Keeper version: ${VERSION}`, `Zxid: ${ZXID}`, `Mode: ${member.mode}`, 'Node count: 4'],
  };
  return toText(responses[word] ?? []);
}

function formatConnection([socket, id]: readonly [Socket, bigint]): string {
  const digits = BigInt.asUintN(64, id).toString(16).padStart(16, '0');
  return ` 127.0.0.1:${socket.remotePort}(recved=0,sent=0,sid=0x${digits},lop=NA,est=${Date.now()},to=10000)`;
}

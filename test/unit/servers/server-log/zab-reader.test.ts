/** Cases that real servers show only by chance. */
import { expect, it } from 'vitest';
import { parseLineFields } from '../../../../src/servers/server-log/line-fields.js';
import { ZabReader } from '../../../../src/servers/server-log/trace/zab-reader.js';

function read(...messages: string[]): string[] {
  const reader = new ZabReader(1);
  const head = '2026-01-01 10:00:00,000 [myid:] - INFO  [WorkerReceiver[myid=1]:o.a.z.s.q.FastLeaderElection@391] - ';
  return messages.flatMap((message) => reader.read(parseLineFields(head + message))?.text ?? []);
}

const vote = (leader: number, { from = 1, round = 2, epoch = 1, zxid = 5 } = {}): string =>
  `Notification: my state:LOOKING; n.sid:${from}, n.state:LOOKING, n.leader:${leader}, n.round:0x${round}, n.peerEpoch:0x${epoch}, n.zxid:0x${zxid}, message format version:0x2`;

it('gives the reason of each changed vote', () => {
  expect(read(vote(1), vote(5), vote(3, { zxid: 6 }), vote(2, { epoch: 2, zxid: 1 }), vote(4, { round: 3 }))).toEqual([
    'votes for member 5 in round 2: same epoch and zxid, higher id',
    'votes for member 3 in round 2: higher zxid, 0x6 against 0x5',
    'votes for member 2 in round 2: higher epoch, 2 against 1',
    'votes for member 4 in round 3: same epoch and zxid, higher id',
  ]);
});

it('leaves out repeated and old votes, those of others, and a reason that the log does not have', () => {
  expect(read(vote(2), vote(2), vote(3, { round: 1 }), vote(3, { from: 3 }))).toEqual([
    'votes for member 2 in round 2',
  ]);
});

it('keeps a vote that is logged after the member has left the election', () => {
  const late = vote(3).replace('my state:LOOKING', 'my state:FOLLOWING');
  expect(read(vote(1), 'Peer state changed: following', late)).toEqual([
    'votes for member 3 in round 2: same epoch and zxid, higher id',
  ]);
});

it('ignores the duration of an election that never started', () => {
  expect(read('LEADING - LEADER ELECTION TOOK - 3712280 MS')).toEqual(['discovery: leads']);
});

it("does not mistake a client's text for an event", () => {
  expect(read('Invalid path /a] - Peer state changed: leading - broadcast')).toEqual([]);
});

it.each(['', 'sid:2 '])('reads the address of a lost member after "GOODBYE %s"', (id) => {
  expect(read(`******* GOODBYE ${id}/10.0.0.2:4711 ********`)).toEqual(['lost the member at 10.0.0.2:4711']);
});

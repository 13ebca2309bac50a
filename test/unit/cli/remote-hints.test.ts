import { expect, it } from 'vitest';
import { rewordForOtherSide } from '../../../src/cli/flags/session.js';
import { explainRemoteSettings } from '../../../src/cli/hints/remotes.js';
import { ZkdError } from '../../../src/errors.js';
import type { Remote } from '../../../src/remotes/index.js';
import { cmd } from '../../../src/runtime/text/suggestion.js';

const first: Remote = { name: 'staging', connect: 'zk1:2181', access: {}, isProtected: false };
const second: Remote = { ...first, name: 'prod', access: { via: 'ssh://bastion' } };
const unreachable = new ZkdError('zookeeper-unavailable', 'Cannot connect to ZooKeeper', {
  suggestions: ['Check --connect or ZKD_CONNECT', cmd`zkd cluster ls`],
});

const suggestionsFor = (error: ZkdError): string[] =>
  explainRemoteSettings(error, { first, second, hasSecondSide: true }).suggestions.map(String);

it('a failed connection names the remote of its side, instead of flags and variables', () => {
  expect(suggestionsFor(unreachable)).toEqual(['Check the addresses of remote "staging": zkd remote ls']);
  expect(suggestionsFor(rewordForOtherSide(unreachable))).toEqual([
    'Check the addresses of remote "prod", which have to work at the far end of the tunnel: zkd remote ls',
  ]);
});

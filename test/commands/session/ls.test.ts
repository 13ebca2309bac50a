import { describe, expect, it } from 'vitest';
import { client, entry, useClientSession, world } from '../../support/fixtures/client-session.js';

useClientSession();

describe('session ls', () => {
  it('sends no four-letter word during its session if a server accepts only one more connection', async () => {
    const { probe, probeWith } = world.members;
    const queryServer = probeWith(async (server, word, options) => {
      const answer = await probe(server, word, options);
      return word === 'conf' ? `${answer}\nmaxClientCnxns=2\n` : answer;
    });
    const { exitCode, document } = await world.json('session:ls', ['--watches'], { queryServer });
    // The servers would have listed the command's own session.
    expect([exitCode, document['sessions']]).toMatchObject([0, [{ id: client.id, watches: 1 }]]);
  });

  it('returns the documented fields, and includes its own session', async () => {
    const { exitCode, stderr, document } = await world.json('session:ls', []);
    expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: '' });
    expect(document).toEqual({
      sessions: [
        entry(),
        expect.objectContaining({
          member: 1,
          ephemerals: 0,
          owner: expect.objectContaining({ certainty: 'gateway' }) as object,
        }),
      ],
    });
    expect((await world.json('session:ls', ['--watches'])).document['sessions']).toMatchObject([
      { watches: 1 },
      { watches: 0 },
    ]);
  });

  it('lists the sessions in every output format', async () => {
    const lines = async (...argv: string[]) =>
      (await world.run('session:ls', argv)).stdout
        .split('\n')
        .map((line) => line.replaceAll(/(\d+\.){3}\d+:\d+/g, 'IP').split(/ {2,}/));
    const [titles, first] = await lines();
    expect([titles, first]).toEqual([
      ['SESSION', 'ADDRESS', 'MEMBER', 'TIMEOUT', 'EPHEMERALS', 'OWNER', 'NOTE'],
      [client.id, 'IP', '2', '10s', '1', 'worker-1 [web]'],
    ]);
    expect((await lines('--watches', '-o', 'wide'))[0]).toEqual([
      'SESSION',
      'ADDRESS',
      'MEMBER',
      'TIMEOUT',
      'EPHEMERALS',
      'WATCHES',
      'CHILD WATCHES',
      'LAST',
      'OWNER',
      'NOTE',
    ]);
    expect((await lines('-o', 'name'))[0]).toEqual([client.id]);
    expect((await lines('-o', 'yaml'))[0]).toEqual(['sessions:']);
  });

  it('marks its own session, and no other', async () => {
    const [, other, own] = (await world.run('session:ls', [])).stdout.split('\n');
    expect(other).toContain(client.id);
    expect([other, own].map((line) => line?.endsWith(' this command'))).toEqual([false, true]);
  });

  it('marks a session whose container is gone', async () => {
    await world.engine.stopContainer('worker-1', { timeoutMs: 0 });
    world.znodes.disconnect(client);
    const { stdout } = await world.run('session:ls', []);
    expect(stdout).toMatch(/ disconnected .* ci pid 7, disconnected, expires within .* container gone\n/);
    expect((await world.json('session:ls', [])).document['sessions']).toMatchObject([
      { id: client.id, address: null, member: null, timeoutMs: 10_000, connected: false, containerGone: true },
      {},
    ]);
  });

  it('exits with 9 if a member does not respond, and names that member', async () => {
    world.members.setMisbehaviour('zkd-zk-2', { probeFailure: 'silent' });
    const { exitCode, stderr, stdout } = await world.run('session:ls', []);
    expect([exitCode, stderr]).toEqual([
      9,
      'Warning: 127.0.0.1:2182 did not list its connections: zkd-zk-2 is told to be silent\n',
    ]);
    expect(stdout).not.toContain('disconnected');
    expect((await world.json('session:ls', ['--quiet'])).stderr).toBe('');
  });

  it('does not report a session as disconnected if its member is not in the connection string', async () => {
    const env = { ZKD_CONNECT: world.connect.split(',')[0] ?? '' };
    const { exitCode, stderr, document } = await world.json('session:ls', [], { env });
    expect([exitCode, stderr]).toEqual([9, expect.stringMatching(/^Warning: .* does not list all members.*\n$/)]);
    expect(document['sessions']).toMatchObject([
      { id: client.id, address: null, connected: null },
      { connected: true },
    ]);
    expect((await world.run('session:ls', [], { env })).stdout).not.toContain('disconnected');
    expect((await world.run('session:inspect', [client.id], { env })).stdout).toContain('Address     not known\n');
  });

  it('omits the watches if a member does not allow wchc', async () => {
    world.members.setMisbehaviour('zkd-zk-1', { forbids: ['wchc'] });
    const { exitCode, stderr, document } = await world.json('session:ls', [], { env: { ZKD_WATCHES: 'true' } });
    expect([exitCode, document['sessions']]).toMatchObject([0, [{ watches: null }, { watches: null }]]);
    expect(stderr).toMatch(/^Warning: The watches are unknown: .* wchc\n$/);
  });
});

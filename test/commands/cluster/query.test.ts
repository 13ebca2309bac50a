import { beforeEach, describe, expect, it } from 'vitest';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import type { RunOptions } from '../../support/run-command.js';
import { createLockWorld, type LockWorld } from '../../support/worlds/lock-world.js';

useFakeHostPorts();

let world: LockWorld;
beforeEach(async () => {
  world = await createLockWorld();
  world.members.queries.length = 0;
});

const query = (line: string, options?: RunOptions) => world.run('cluster:query', line.split(' '), options);
const sent = (word: string): string[] => world.members.queries.filter((entry) => entry.startsWith(word));

describe('cluster query', () => {
  it.each(['srvr zk', 'zk srvr', 'srvr'])('"%s" starts each line with its member', async (line) => {
    const { stdout, exitCode } = await query(line);
    expect(exitCode).toBe(0);
    expect(stdout.match(/^\S+ \| Mode/gm)).toEqual(['member-1 | Mode', 'member-2 | Mode', 'member-3 | Mode']);
  });

  it.each(['mntr zk --member 2', 'mntr --member 2'])('"%s" prints a single response unchanged', async (line) => {
    const { stdout } = await query(line);
    expect(sent('mntr')).toEqual(['mntr 127.0.0.1:2182']);
    expect(stdout).toBe(await world.members.probe({ host: '127.0.0.1', port: 2182 }, 'mntr', { timeoutMs: 1 }));
  });

  it('exits with 9 if a member is stopped, and sends nothing to its port', async () => {
    await world.engine.stopContainer('zkd-zk-1', { timeoutMs: 0 });
    const { exitCode, document } = await world.json('cluster:query', ['srvr', 'zk']);
    expect(exitCode).toBe(9);
    expect(document['members']).toMatchObject([
      { id: 1, status: 'unavailable', answer: null, error: 'its container has exited' },
      { id: 2, status: 'answered' },
      { id: 3, status: 'answered' },
    ]);
    expect(sent('srvr')).not.toContain('srvr 127.0.0.1:2181');
  });

  it('exits with 6 if no member responds', async () => {
    world.members.setMisbehaviour('zkd-zk-1', { probeFailure: 'silent' });
    expect(await query('srvr zk --member 1')).toMatchObject({ exitCode: 6, stdout: '' });
  });

  it('exits with 11 for a word that is not allowed, and suggests a whitelist that keeps the current words', async () => {
    await world.run('cluster:up', ['zk', '--set', '4lw.commands.whitelist=isro']);
    world.members.setMisbehaviour('zkd-zk-1', { forbids: ['dirs'] });
    const { exitCode, stderr } = await query('dirs zk --member 1');
    expect(exitCode).toBe(11);
    expect(stderr).toContain('zkd cluster up zk --set 4lw.commands.whitelist=isro,dirs');
  });

  it.each([
    ['mnrt zk', 2, 'Did you mean mntr?'],
    ['zk mnrt', 2, 'Did you mean mntr?'],
    ['zk srst', 2, '--yes'],
    ['stmk zk', 2, 'set_trace_mask'],
    ['ruok zk --connect zoo:2181', 2, '--connect cannot be used with an ensemble name'],
    ['ruok zk --member 7', 3, 'Member 7 does not exist'],
    ['srst zk', 2, '--yes'],
    ['crst zk --dry-run', 0, 'nothing was changed'],
  ])('"%s" exits with %i and sends nothing', async (line, code, message) => {
    const { exitCode, stderr } = await query(line);
    expect([exitCode, world.members.queries]).toEqual([code, []]);
    expect(stderr).toContain(message);
  });

  it('does not claim that a member is missing because the connection string omits it', async () => {
    const { exitCode, stderr } = await query('ruok --member 2 --connect 127.0.0.1:2181');
    expect([exitCode, stderr]).toEqual([3, expect.stringContaining('Member 2 is not in the connection string')]);
  });

  it('resets counters only after a prompt that names the ensemble', async () => {
    const questions: string[] = [];
    const answerWith = (isConfirmed: boolean) => (question: string) => {
      questions.push(question);
      return isConfirmed;
    };
    const declined = await query('srst zk', { tty: true, answer: answerWith(false) });
    expect([declined.exitCode, sent('srst')]).toEqual([12, []]);
    const confirmed = await query('srst zk', { tty: true, answer: answerWith(true) });
    expect([confirmed.exitCode, sent('srst').length]).toEqual([0, 3]);
    expect(questions[0]).toContain('ensemble "zk"');
  });

  it('with ZKD_DRY_RUN sends a word that only reads, but none that resets', async () => {
    const env = { ZKD_DRY_RUN: '1' };
    await query('srst zk --yes', { env });
    await query('mntr zk', { env });
    expect([sent('srst').length, sent('mntr').length]).toEqual([0, 3]);
  });

  it.each([
    ['wchc', 1],
    ['mntr', 3],
  ])('sends %s to %i members at a time', async (word, expected) => {
    let running = 0;
    let peak = 0;
    const queryServer = world.members.probeWith(async (_, sent) => {
      if (sent !== word) return '';
      running += 1;
      peak = Math.max(peak, running);
      await new Promise((resolve) => setImmediate(resolve));
      running -= 1;
      return 'answer\n';
    });
    await query(`${word} zk`, { queryServer });
    expect(peak).toBe(expected);
  });
});

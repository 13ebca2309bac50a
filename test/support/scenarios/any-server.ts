/** The operations that must work with every server and client: writes, trees, watches, configuration and locks. */
import { expect } from 'vitest';
import { resultOf, followZkd, startZkd, type ZkdOptions } from '../zkd.js';

/** Runs each command in its own process, because the environment of a process selects the client. */
export async function expectEverydayWork(options: ZkdOptions): Promise<void> {
  const runZkd = async (command: string): Promise<string> => {
    const { exitCode, stdout, stderr } = resultOf(await startZkd(command.split(' '), options));
    expect(exitCode, `${command}: ${stderr}`).toBe(0);
    return stdout;
  };
  expect(JSON.parse(await runZkd('znode set /config new --create --json'))).toMatchObject({
    created: true,
    stat: { dataLength: 3 },
  });
  const tree = followZkd(['znode', 'watch', '/config', '--recursive'], options);
  const keys = followZkd(['config', 'watch'], options);
  await Promise.all([tree.waitForOutput('Watching'), keys.waitForOutput('Watching')]);
  await runZkd('config set shop/db.url here');
  await Promise.all([tree.waitForOutput('/config/shop/db/url'), keys.waitForOutput('shop/db.url')]);
  await runZkd('znode cp /config /copy');
  expect(await runZkd('znode find /copy --data here')).toBe('/copy/shop/db/url');
  await runZkd('znode rm /copy --recursive --yes');
  expect(await runZkd('lock run /locks/a/b -- echo held')).toBe('held');
}

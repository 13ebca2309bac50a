/** What has to work with every kind of server and client: writing, trees, watches, configuration and locks. */
import { expect } from 'vitest';
import { endOf, followZkd, startZkd, type ZkdOptions } from '../zkd.js';

/** Each command is a process, because the client is chosen by the environment of one. */
export async function expectEverydayWork(only: ZkdOptions): Promise<void> {
  const type = async (command: string): Promise<string> => {
    const { exitCode, stdout, stderr } = endOf(await startZkd(command.split(' '), only));
    expect(exitCode, `${command}: ${stderr}`).toBe(0);
    return stdout;
  };
  expect(JSON.parse(await type('znode set /config new --create --json'))).toMatchObject({
    created: true,
    stat: { dataLength: 3 },
  });
  const tree = followZkd(['znode', 'watch', '/config', '--recursive'], only);
  const keys = followZkd(['config', 'watch'], only);
  await Promise.all([tree.says('Watching'), keys.says('Watching')]);
  await type('config set shop/db.url here');
  await Promise.all([tree.says('/config/shop/db/url'), keys.says('shop/db.url')]);
  await type('znode cp /config /copy');
  expect(await type('znode find /copy --data here')).toBe('/copy/shop/db/url');
  await type('znode rm /copy --recursive --yes');
  expect(await type('lock run /locks/a/b -- echo held')).toBe('held');
}

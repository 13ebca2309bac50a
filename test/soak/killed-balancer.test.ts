/**
 * Kills `lb up` at each of its steps on a real engine. test/unit/services/balancer covers every call, on a fake engine.
 */
import { expect, it } from 'vitest';
import { at, useBalancedServices, type UpDocument } from '../support/scenarios/balanced-services.js';
import { freePort } from '../support/free-port.js';
import { docker, succeed } from '../support/scenario.js';

const here = useBalancedServices();
const sendRequest = async (port: number): Promise<string> =>
  (await (await fetch(`http://127.0.0.1:${port}/`)).text()).trim();

it.each([
  ['creates', /^POST \/containers\/create$/],
  ['starts', /^POST \/containers\/\w+\/start$/],
  ['queries', /^POST \/containers\/\w+\/exec$/],
])(
  'the next run completes a balancer after zkd was killed when it %s the first container or its replacement',
  async (_, call) => {
    const server = at(await here.serve('killed', 1), 0);
    const name = here.balancerName();
    const port = await freePort();
    const other = await freePort();
    const args = ['lb', 'up', 'killed', '--no-agent', '--name', name, '--image', 'zkd/haproxy:2.6', '--publish'];
    for (const publish of [port, other]) {
      expect(await here.endAt(call, [...args, String(publish)], 'SIGKILL')).toBe(137);
      expect(await succeed<UpDocument>([...args, String(port)], here.only)).toMatchObject({
        balancer: { up: 1, total: 1 },
      });
      expect(await sendRequest(port)).toBe(server.name);
      const names = (await docker('ps', '--all', '--format', '{{.Names}}'))
        .split('\n')
        .filter((one) => one.startsWith(name));
      expect(names).toEqual([name]);
    }
    await succeed(['lb', 'rm', name, '--force'], here.only);
    await here.forget('killed', server);
  },
);

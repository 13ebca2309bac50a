/** An HAProxy that `zkd lb` does not manage. It starts once it has a configuration, and reloads on SIGUSR2. */
import { execa } from 'execa';
import { docker } from '../scenario.js';

export const PROXY_FILE = '/tmp/haproxy.cfg';

/** Returns a realistic configuration template that uses keys below `proxy` and the instances of a service. */
export const proxyTemplate = (service: string): string => `
{{#each (ls "proxy/many" min=0)}}# {{name}} {{value}}
{{/each}}
global
  hard-stop-after 1m
  mworker-max-reloads 1000
defaults
  mode http
  timeout client 1m
  timeout server 1m
  timeout connect 1s
  timeout http-keep-alive 1m
  retries 3
  option redispatch 1
  option idle-close-on-response
  option http-server-close
  maxconn {{get "proxy/maxconn"}}
frontend web
  bind :8080
  http-response set-header X-Color {{get "proxy/color"}}
  default_backend servers
backend servers
  retry-on conn-failure empty-response
  http-request disable-l7-retry unless METH_GET
{{#each (services "${service}")}}
  server {{id}} {{address}}:{{port}} check inter 250ms
{{/each}}
`;

export async function startProxy(name: string, network: string, port: number): Promise<void> {
  const start = `until [ -s ${PROXY_FILE} ]; do sleep 0.1; done; exec haproxy -W -db -f ${PROXY_FILE}`;
  const publish = `127.0.0.1:${port}:8080`;
  await docker(
    'run',
    '--detach',
    '--name',
    name,
    '--network',
    network,
    '--publish',
    publish,
    'zkd/haproxy:2.6',
    'sh',
    '-c',
    start,
  );
}

/** Returns how often the proxy has reloaded its configuration. */
export async function reloadsOf(name: string): Promise<number> {
  const { all } = await execa('docker', ['logs', name], { all: true });
  return all.match(/Reloading HAProxy/g)?.length ?? 0;
}

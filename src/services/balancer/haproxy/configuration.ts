/**
 * Generates HAProxy's configuration from settings and servers. A slot is a server entry that can be filled at run time.
 * Each used slot is written as a `server` line, so HAProxy has the same servers after a restart or reload. Free slots
 * are written as `server-template` lines. Pure.
 */
import { createHash } from 'node:crypto';
import { formatCustomLines } from '../model/custom-lines.js';
import { BACKEND, CONFIGURATION_VERSION, FOLDER, GUARDED_BACKEND, PORT } from '../model/names.js';
import { serverKey, type Server } from '../servers/servers.js';
import { liveSettingsLine, type LiveSettings } from '../model/settings.js';
import { HANDOVER_RULE, handoverSections, withoutHandover } from './handover.js';
import { nameOf, resolversSection, RESOLVING_DEFAULTS, type NameServer } from './name-server.js';

/** The server of each slot, starting with slot 1; null means that the slot is free. */
export type Slots = readonly (Server | null)[];

export const slotName = (index: number): string => `s${index + 1}`;

/** Placeholder address of free slots. Nothing listens there, and free slots are in maintenance as well. */
const PLACEHOLDER_ADDRESS = '127.0.0.1:9';

export const backendOf = ({ certificate, furtherLines }: LiveSettings): string =>
  certificate === null && furtherLines.length === 0 ? BACKEND : GUARDED_BACKEND;

/**
 * Returns the text of haproxy.cfg. `service` is used only to give the balancers on one host different cookie names,
 * because browsers ignore the port when they send cookies. With a `nameServer`, HAProxy looks up the servers that have
 * a container.
 */
export function formatConfiguration(
  settings: LiveSettings,
  slots: Slots,
  service = '',
  nameServer?: NameServer,
): string {
  const isHttp = settings.mode === 'http';
  const modeDefaults = isHttp ? [...HTTP_DEFAULTS, `timeout server ${settings.requestTimeoutMs}ms`] : TCP_DEFAULTS;
  return [
    '# Written by zkd: what is changed by hand is lost.',
    liveSettingsLine(settings),
    `# version ${CONFIGURATION_VERSION}`,
    ...containerLines(slots, nameServer),
    'global',
    // After a reload the old worker finishes its requests; connections that last longer than this are closed.
    ...indent([`hard-stop-after ${isHttp ? hardStopTimeout(settings) : '1h'}`, 'mworker-max-reloads 20']),
    // A server counts as healthy from the start of HAProxy until its first check, so that check must not be delayed.
    ...indent(['max-spread-checks 1ms']),
    ...formatCustomLines(settings.furtherLines, 'global'),
    ...(nameServer ? resolversSection(nameServer) : []),
    'defaults',
    ...indent(modeDefaults),
    ...indent([...COMMON_DEFAULTS, ...KEEPALIVE_DEFAULTS]),
    ...formatCustomLines(settings.furtherLines, 'defaults'),
    'frontend service',
    ...indent([...frontendLines(settings), `default_backend ${backendOf(settings)}`]),
    ...formatCustomLines(settings.furtherLines, 'frontend'),
    // This rule comes last, because HAProxy warns about any "http-request" rule after it.
    ...indent(isHttp ? [HANDOVER_RULE] : []),
    `backend ${backendOf(settings)}`,
    ...indent(backendLines(settings, service)),
    // The custom lines precede the servers, because "default-server" applies only to the servers after it.
    ...formatCustomLines(settings.furtherLines, 'backend'),
    ...indent(nameServer ? [RESOLVING_DEFAULTS] : []),
    ...indent(slotLines(slots, nameServer)),
    ...handoverSections(settings.mode, backendOf(settings)),
    '',
  ].join('\n');
}

/**
 * Returns the part of a configuration that HAProxy applies only by a reload: everything except servers and comments.
 * The handover lines, which make old workers forward their requests, are left out too. A reload just to add those lines
 * would itself leave an old worker that does not forward its requests.
 */
export const reloadRelevantPart = (configuration: string): string =>
  withoutHandover(configuration)
    .split('\n')
    .filter((line) => !/^(#|\s*server(-template)? s\d* )/.test(line))
    .join('\n');

/** Returns the version of a configuration's format; undefined for version 1. */
export const parseVersion = (configuration: string): string | undefined =>
  /^# version (\S+)$/m.exec(configuration)?.[1];

const SERVER_LINE =
  /^[ \t]*server (s\d+) (?:\[([^\]\s]+)\]|([^:\s]+)):(\d+) weight (\d+)(?: disabled| init-addr none # (?:now|last) (\S+))?$/gm;

/** Parses the servers out of a configuration, by slot. */
export function parseServers(configuration: string): ReadonlyMap<string, Server> {
  const comments = configuration.matchAll(/^# container (s\d+) (\w+)( followed)?$/gm);
  // Version 1 does not say which servers are fixed. They follow their containers until the registry is read.
  const marksFollowed = parseVersion(configuration) !== undefined;
  const containers = new Map(
    comments.map(([, slot, container, followed]) => [slot, { container, isFixed: marksFollowed && !followed }]),
  );
  const servers = new Map<string, Server>();
  for (const [, slot = '', bracketed, host = '', port, weight, noted] of configuration.matchAll(SERVER_LINE)) {
    servers.set(slot, {
      address: noted ?? bracketed ?? host,
      port: Number(port),
      weight: Number(weight),
      ...(noted === undefined ? containers.get(slot) : { container: host.split('.')[0] }),
    });
  }
  return servers;
}

/** Returns the comments that name the container of each server whose line has only an address. */
function containerLines(slots: Slots, nameServer: NameServer | undefined): string[] {
  return slots.flatMap((server, index) => {
    if (server?.container === undefined || nameOf(server, nameServer) !== undefined) return [];
    return [`# container ${slotName(index)} ${server.container}${server.isFixed ? '' : ' followed'}`];
  });
}

const indent = (lines: readonly string[]): string[] => lines.map((line) => `  ${line}`);

/** Returns how long an old worker may run after a reload, so that in-flight requests get their full timeout. */
const hardStopTimeout = ({ requestTimeoutMs }: LiveSettings): string =>
  requestTimeoutMs > 300_000 ? `${requestTimeoutMs}ms` : '5m';

function frontendLines({ mode, certificate }: LiveSettings): string[] {
  const isHttp = mode === 'http';
  // HTTP/2 is disabled, because a reload rejects requests on HTTP/2 connections, and not every client retries them.
  const tls = certificate ? ` ssl crt ${FOLDER}/${certificate.file}${isHttp ? ' alpn http/1.1' : ''}` : '';
  // These headers identify the client to the servers. A proxy in front of this one may already have set them.
  const scheme = certificate ? 'https' : 'http if !{ req.hdr(X-Forwarded-Proto) -m found }';
  const forwarded = ['option forwardfor', `http-request set-header X-Forwarded-Proto ${scheme}`];
  return [`bind :${PORT}${tls}`, ...(isHttp ? forwarded : [])];
}

const COMMON_DEFAULTS = [
  // The kernel repeats an unanswered SYN after one second, when another container may have the address. HAProxy's own
  // retry comes earlier than that, but after it has dropped the address of a stopped container.
  'timeout connect 800ms',
  'timeout check 2s',
  'timeout queue 5s',
  'retries 3',
  'option redispatch 1',
];

/**
 * Closes connections to a host that has not responded for five seconds. "on-marked-down shutdown-sessions" is not used,
 * because it would also abort the requests that a server finishes during a graceful stop.
 */
const KEEPALIVE_DEFAULTS = ['option srvtcpka', 'srvtcpka-idle 2s', 'srvtcpka-intvl 1s', 'srvtcpka-cnt 3'];
const HTTP_DEFAULTS = [
  'mode http',
  'timeout client 1m',
  'timeout http-request 10s',
  'timeout http-keep-alive 1m',
  'timeout tunnel 1h',
  // After a reload, close an idle client connection only after its next response. Closing it earlier could interrupt a
  // request that the client is just sending.
  'option idle-close-on-response',
  // Use a new server connection for each request. A server may close a reused one just as the next request is sent, and
  // that request must not be sent twice.
  'option http-server-close',
];

const TCP_DEFAULTS = ['mode tcp', 'timeout client 1h', 'timeout server 1h'];

const cookieName = (service: string): string => `ZKD-${createHash('sha256').update(service).digest('hex').slice(0, 8)}`;

function backendLines(settings: LiveSettings, service: string): string[] {
  const lines = balanceLines(settings, service);
  if (settings.mode === 'http') {
    // A server that did not respond may still have processed the request, so only GET requests are retried.
    lines.push('retry-on conn-failure empty-response', 'http-request disable-l7-retry unless METH_GET');
  }
  const defaultServer =
    'default-server check inter 1s fastinter 250ms downinter 250ms fall 2 rise 2 ' +
    'observe layer4 error-limit 3 on-error mark-down';
  return [...lines, ...httpCheckLines(settings), `${defaultServer}${settings.proxyProtocol ? ' send-proxy-v2' : ''}`];
}

function balanceLines({ mode, sticky }: LiveSettings, service: string): string[] {
  // Consistent hashing moves few clients when servers change, and accepts new weights at run time.
  if (mode !== 'http') return sticky ? ['balance source', 'hash-type consistent'] : ['balance leastconn'];
  if (!sticky) return ['balance roundrobin'];
  // The cookie is derived from a server's address and this key, so it stays the same after a restart.
  const cookie = `cookie ${cookieName(service)} insert indirect nocache httponly dynamic`;
  return ['balance roundrobin', cookie, 'dynamic-cookie-key zkd'];
}

function httpCheckLines({ checkPath, checkHost, checkStatus }: LiveSettings): string[] {
  if (checkPath === null) return [];
  return [
    'option httpchk',
    `http-check send meth GET uri ${checkPath} ver HTTP/1.1 hdr Host ${checkHost} hdr Connection close`,
    `http-check expect status ${checkStatus}`,
  ];
}

/**
 * After a start, a server with a name has no address until the name server has answered, because any container may have
 * its old one. For a reload, `inside.pl` replaces `none` with the address after `now`, so that no request has to wait.
 */
function serverLine(slot: string, server: Server, nameServer: NameServer | undefined): string {
  const { address, port, weight, isDetached } = server;
  const name = nameOf(server, nameServer);
  if (name === undefined) return `server ${slot} ${serverKey(server)} weight ${weight}`;
  return `server ${slot} ${name}:${port} weight ${weight} init-addr none # ${isDetached ? 'last' : 'now'} ${address}`;
}

function slotLines(slots: Slots, nameServer: NameServer | undefined): string[] {
  const lines: string[] = [];
  for (let index = 0; index < slots.length; index += 1) {
    const server = slots[index];
    if (server) {
      lines.push(serverLine(slotName(index), server, nameServer));
      continue;
    }
    const first = index;
    while (index + 1 < slots.length && !slots[index + 1]) index += 1;
    lines.push(`server-template s ${first + 1}-${index + 1} ${PLACEHOLDER_ADDRESS} disabled`);
  }
  return lines;
}

/** Reads `x-zkd.balancer`, whose keys are the flags of `lb up`. */
import { isAbsolute, resolve } from 'node:path';
import { invalidValue, ZkdError } from '../../../errors.js';
import { parseBoolean } from '../../../runtime/text/parse-boolean.js';
import { parseDurationMs } from '../../../runtime/text/quantities.js';
import {
  explicitBalancerSettings,
  MODES,
  parseCheckHost,
  parseCheckPath,
  parseCheckStatus,
  parseHold,
  parseNetwork,
  parsePemPath,
  parsePublication,
  parseSlots,
  readCertificate,
  readCustomLines,
  type Certificate,
  type LiveSettings,
} from '../../balancer/index.js';
import type { ProjectService } from './project.js';
import type { Section } from './section.js';

const KEYS = [
  ...['publish', 'checkPath', 'checkHost', 'checkStatus', 'mode', 'certificate', 'certificateKey', 'requestTimeout'],
  ...['sticky', 'proxyProtocol', 'haproxyConfig', 'hold', 'slots', 'network', 'image'],
];

export interface FileContext {
  /** Returns the folder to which a relative path in this key refers, if that is known. */
  readonly findFolder: (key: string) => Promise<string | undefined>;
  /** Returns the engine's name for the key of a network in the file. Any other name stays as it is. */
  readonly resolveNetwork: (key: string) => string;
}

export async function readBalancer(extension: Section, file: FileContext): Promise<ProjectService['balancer']> {
  const section = extension.section('balancer', KEYS);
  if (!section) return undefined;
  const publish = await section.read('publish', parsePublication);
  const network = await section.read('network', (input) => file.resolveNetwork(parseNetwork(input)));
  const image = await section.read('image', String);
  const certificate = await readCertificateFiles(section, file);
  const explicit = {
    ...(await readLiveSettings(section, file)),
    ...(publish && { publish }),
    ...(network !== undefined && { network }),
    ...(image !== undefined && { image }),
  };
  return { explicit, certificate: certificate ?? undefined };
}

async function readLiveSettings(section: Section, file: FileContext): Promise<Partial<LiveSettings>> {
  return explicitBalancerSettings({
    mode: await section.read('mode', parseMode),
    'check-path': await section.read('checkPath', (input) => (input === 'none' ? null : parseCheckPath(input))),
    'check-host': await section.read('checkHost', parseCheckHost),
    'check-status': await section.read('checkStatus', parseCheckStatus),
    'request-timeout': await section.read('requestTimeout', (input) => parseDurationMs(input, 'Request timeout')),
    sticky: await section.read('sticky', parseSwitch),
    'proxy-protocol': await section.read('proxyProtocol', parseSwitch),
    'haproxy-config': await section.read('haproxyConfig', async (input) =>
      readCustomLines(await resolveFile(file, 'haproxyConfig', input)),
    ),
    hold: await section.read('hold', parseHold),
    slots: await section.read('slots', parseSlots),
  });
}

async function readCertificateFiles(section: Section, file: FileContext): Promise<Certificate | null | undefined> {
  const toPath = (key: string, input: string): Promise<string> => resolveFile(file, key, parsePemPath(input));
  const keyPath = await section.read('certificateKey', (input) => toPath('certificateKey', input));
  if (section.has('certificateKey') && !section.has('certificate'))
    section.report('certificateKey', 'it requires "certificate"');
  return section.read('certificate', async (input) =>
    readCertificate({ certificate: await toPath('certificate', input), 'certificate-key': keyPath }),
  );
}

async function resolveFile({ findFolder }: FileContext, key: string, input: string): Promise<string> {
  if (input === 'none' || isAbsolute(input)) return input;
  const folder = await findFolder(key);
  if (folder !== undefined) return resolve(folder, input);
  throw new ZkdError('usage', 'use an absolute path, because zkd cannot find the file that sets this key');
}

function parseMode(input: string): LiveSettings['mode'] {
  const mode = MODES.find((known) => known === input);
  if (mode === undefined) throw invalidValue('Mode', input, MODES.join(' or '));
  return mode;
}

function parseSwitch(input: string): boolean {
  const value = parseBoolean(input);
  if (value === undefined) throw invalidValue('Value', input, 'true or false');
  return value;
}

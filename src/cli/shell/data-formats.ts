/** The formats in which options of zkCli.sh print and take data. Pure. */
import { ZkdError } from '../../errors.js';
import { formatServer, parseServerLine } from '../../zookeeper/index.js';
import { renderHex } from '../render/znode/znode.js';

export type DataConversion = (data: Buffer) => Buffer;

export const toBase64: DataConversion = (data) => Buffer.from(data.toString('base64'));

export const toHexDump: DataConversion = (data) => Buffer.from(renderHex(data).join('\n'));

/** Decodes base64 with or without padding. Throws `usage` for other text, of which Node would decode a part. */
export function fromBase64(encoded: Buffer): Buffer {
  const text = encoded.toString();
  const data = Buffer.from(text, 'base64');
  const padded = data.toString('base64');
  if (text === padded || text === padded.replaceAll('=', '')) return data;
  throw new ZkdError('usage', 'The data is not valid base64', { suggestions: ['To write it as text, omit -b'] });
}

/** Reduces the configuration of an ensemble to its version and the addresses for clients. */
export function toClientConfig(config: Buffer): Buffer {
  const text = config.toString();
  const version = /^version=(.*)$/m.exec(text)?.[1] ?? '';
  const servers = Array.from(text.matchAll(/^server\.\d+=(.*)$/gm), ([, line = '']) => parseServerLine(line));
  const addresses = servers.flatMap(({ clientHost: host = '0.0.0.0', clientPort: port }) =>
    port === undefined ? [] : formatServer({ host, port }),
  );
  return Buffer.from(`${version} ${addresses.join(',')}`);
}

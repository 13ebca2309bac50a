/**
 * An image registry on loopback, because engines use plain HTTP for 127.0.0.0/8. It implements the part of the OCI
 * distribution protocol that a pull needs.
 */
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

/** The configuration of an image, which includes what `docker inspect` shows. */
interface ImageConfiguration {
  readonly config: { readonly Env?: readonly string[]; readonly Labels?: Readonly<Record<string, string>> };
}

export interface ServedImage {
  readonly configuration: ImageConfiguration;
  /** Layers as they are sent, compressed or not. */
  readonly layers: readonly Buffer[];
}

export interface ImageRegistry {
  /** `127.0.0.1:PORT` */
  readonly host: string;
  /** Serves an image under `name:tag`, replacing any earlier one, and returns its full reference. */
  serve(name: string, image: ServedImage): string;
  close(): void;
}

export interface ImageRegistryOptions {
  /** `user:password` that a pull has to send. */
  readonly login?: string;
  /** Whether the layers are served with content that does not match their digests. */
  readonly isBroken?: boolean;
  /** Rejects requests for manifests as Docker Hub does at its rate limit. */
  readonly isRateLimited?: boolean;
  /** Called when half of a layer has been sent. The rest follows when it resolves. */
  readonly onHalfLayer?: () => Promise<void>;
}

const MANIFEST = 'application/vnd.docker.distribution.manifest.v2+json';

export const digest = (bytes: Buffer): string => `sha256:${createHash('sha256').update(bytes).digest('hex')}`;

export async function openImageRegistry({
  login,
  isBroken = false,
  isRateLimited = false,
  onHalfLayer,
}: ImageRegistryOptions = {}): Promise<ImageRegistry> {
  const expectedAuthorization = login === undefined ? undefined : `Basic ${Buffer.from(login).toString('base64')}`;
  const blobs = new Map<string, Buffer>();
  const layerDigests = new Set<string>();
  const manifests = new Map<string, Buffer>();
  const server = createServer((request, response) => {
    const send = (body: Buffer, headers: Readonly<Record<string, string>> = {}): void => {
      // The response to HEAD needs the length, which Node adds only when it sends a body.
      response.writeHead(200, { 'content-length': body.length, ...headers }).end(body);
    };
    const sendInHalves = async (body: Buffer): Promise<void> => {
      const half = Math.floor(body.length / 2);
      response.writeHead(200, { 'content-length': body.length }).write(body.subarray(0, half));
      await onHalfLayer?.();
      response.end(body.subarray(half));
    };
    const sendError = (status: number, code: string, message: string): void => {
      response
        .writeHead(status, { 'content-type': 'application/json', 'www-authenticate': 'Basic realm="test"' })
        .end(JSON.stringify({ errors: [{ code, message }] }));
    };
    const [, name = '', kind, reference = ''] = /^\/v2\/(.+)\/(manifests|blobs)\/(.+)$/.exec(request.url ?? '') ?? [];
    const manifest = manifests.get(`${name}:${reference}`) ?? manifests.get(reference);
    const blob = blobs.get(reference);
    if (expectedAuthorization !== undefined && request.headers.authorization !== expectedAuthorization)
      sendError(401, 'UNAUTHORIZED', 'authentication required');
    else if (request.url === '/v2/') send(Buffer.from('{}'));
    else if (isRateLimited) sendError(429, 'TOOMANYREQUESTS', 'You have reached your pull rate limit.');
    else if (kind === 'manifests' && manifest)
      send(manifest, { 'content-type': MANIFEST, 'docker-content-digest': digest(manifest) });
    else if (blob && layerDigests.has(reference)) void sendInHalves(blob);
    else if (blob) send(blob);
    else sendError(404, 'MANIFEST_UNKNOWN', 'manifest unknown');
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  return {
    host,
    serve(name, { configuration, layers }) {
      const config = Buffer.from(JSON.stringify(configuration));
      blobs.set(digest(config), config);
      for (const layer of layers) blobs.set(digest(layer), isBroken ? Buffer.alloc(layer.length) : layer);
      for (const layer of layers) layerDigests.add(digest(layer));
      const described = (mediaType: string, bytes: Buffer) => ({
        mediaType,
        size: bytes.length,
        digest: digest(bytes),
      });
      const manifest = Buffer.from(
        JSON.stringify({
          schemaVersion: 2,
          mediaType: MANIFEST,
          config: described('application/vnd.docker.container.image.v1+json', config),
          layers: layers.map((layer) => described('application/vnd.docker.image.rootfs.diff.tar.gzip', layer)),
        }),
      );
      manifests.set(name, manifest);
      manifests.set(digest(manifest), manifest);
      return `${host}/${name}`;
    },
    close() {
      server.close();
      server.closeAllConnections();
    },
  };
}

/** Exports an image of the machine's engine in the form in which a registry serves it. */
export async function savedImage(reference: string): Promise<ServedImage> {
  const folder = await mkdtemp(join(tmpdir(), 'zkd-image-'));
  try {
    const run = promisify(execFile);
    await run('docker', ['save', '--output', join(folder, 'image.tar'), reference]);
    await run('tar', ['-x', '-C', folder, '-f', join(folder, 'image.tar')]);
    const read = (name: string): Promise<Buffer> => readFile(join(folder, name));
    const [saved] = JSON.parse((await read('manifest.json')).toString()) as { Config: string; Layers: string[] }[];
    if (!saved) throw new Error(`There is no image ${reference}`);
    return {
      configuration: JSON.parse((await read(saved.Config)).toString()) as ImageConfiguration,
      layers: await Promise.all(saved.Layers.map(read)),
    };
  } finally {
    await rm(folder, { recursive: true });
  }
}

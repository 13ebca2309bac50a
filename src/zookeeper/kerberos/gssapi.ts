/**
 * Calls the system's GSSAPI library (RFC 2744), which does all the cryptography. The calls block, so only the Kerberos
 * helper loads this file. That process ends after one login, so nothing is freed here.
 */
import type Koffi from 'koffi';
import { messageOf } from '../../errors.js';
import type { HelperFailure } from './messages.js';

const LIBRARY = process.platform === 'darwin' ? '/System/Library/Frameworks/GSS.framework/GSS' : 'libgssapi_krb5.so.2';

/** The encoded object identifiers of the mechanism, and of the names `service@host` and `name/instance@REALM`. */
const KERBEROS_MECHANISM = '2a864886f712010202';
const NAME_TYPES = { service: '2a864886f71201020104', principal: '2a864886f71201020201' } as const;

const MUTUAL_FLAG = 2;
const INTEGRITY_FLAG = 32;
const INITIATE_ONLY = 1;
const CONTINUE_NEEDED = 1;
/** The lower bits of a major status only add information. */
const FIRST_ERROR_STATUS = 0x1_0000;
const MAJOR_STATUS = 1;
const MINOR_STATUS = 2;

/** Every function also takes a pointer to its minor status first, and returns its major status. */
const PARAMETERS = {
  gss_import_name: 'gss_buffer *, gss_oid *, _Out_ void **',
  gss_acquire_cred: 'void *, uint32_t, void *, int, _Out_ void **, void *, void *',
  gss_init_sec_context:
    'void *, _Inout_ void **, void *, gss_oid *, uint32_t, uint32_t, void *, gss_buffer *, void *, _Out_ gss_buffer *, void *, void *',
  gss_unwrap: 'void *, gss_buffer *, _Out_ gss_buffer *, void *, void *',
  gss_wrap: 'void *, int, uint32_t, gss_buffer *, void *, _Out_ gss_buffer *',
  gss_display_status: 'uint32_t, int, void *, _Inout_ uint32_t *, _Out_ gss_buffer *',
} as const;

type FunctionName = keyof typeof PARAMETERS;

/** A pointer to an object of the library. */
export type Handle = unknown;

interface NativeBuffer {
  readonly length?: number;
  readonly value?: unknown;
}

export class GssapiError extends Error {
  readonly failure: HelperFailure;

  constructor(failure: HelperFailure) {
    super(failure.text);
    this.failure = failure;
  }
}

export interface ContextStep {
  readonly context: Handle;
  readonly token: Buffer;
  /** Whether the server has shown that it has the key of its principal. */
  readonly isComplete: boolean;
}

/** The two ends of a security context. Without credentials, the library uses the user's default ones. */
export interface Parties {
  readonly credentials: Handle;
  readonly server: Handle;
}

const toNative = (bytes: Buffer): NativeBuffer => ({ length: bytes.length, value: bytes });
const toOid = (hex: string): NativeBuffer => toNative(Buffer.from(hex, 'hex'));

export async function loadGssapi(): Promise<Gssapi> {
  const { default: koffi } = await import('koffi').catch((error: unknown) => {
    throw new GssapiError({ kind: 'no-binding', text: messageOf(error) });
  });
  try {
    // Without `deep`, the library of Red Hat would call Node's own OpenSSL, and crash.
    return new Gssapi(koffi, koffi.load(LIBRARY, { deep: true }));
  } catch (error) {
    throw new GssapiError({ kind: 'no-library', text: messageOf(error) });
  }
}

export class Gssapi {
  readonly #koffi: typeof Koffi;
  readonly #library: ReturnType<typeof Koffi.load>;

  constructor(koffi: typeof Koffi, library: ReturnType<typeof Koffi.load>) {
    this.#koffi = koffi;
    this.#library = library;
    const oidFields = { length: 'uint32_t', value: 'void *' };
    // On Intel Macs, the framework has no padding in its structures.
    if (process.platform === 'darwin' && process.arch === 'x64') koffi.pack('gss_oid', oidFields);
    else koffi.struct('gss_oid', oidFields);
    koffi.struct('gss_buffer', { length: 'size_t', value: 'void *' });
  }

  importName(name: string, type: keyof typeof NAME_TYPES): Handle {
    const result: Handle[] = [null];
    this.#call('gss_import_name', toNative(Buffer.from(name)), toOid(NAME_TYPES[type]), result);
    return result[0];
  }

  acquireCredentials(name: Handle): Handle {
    const result: Handle[] = [null];
    this.#call('gss_acquire_cred', name, 0, null, INITIATE_ONLY, result, null, null);
    return result[0];
  }

  /** Starts a security context, which may contact the KDC, or continues one with the server's token. */
  initContext({ credentials, server }: Parties, context: Handle = null, input?: Buffer): ContextStep {
    const contexts: Handle[] = [context];
    const output: NativeBuffer = {};
    const mechanism = toOid(KERBEROS_MECHANISM);
    const request = [server, mechanism, MUTUAL_FLAG | INTEGRITY_FLAG, 0, null, input ? toNative(input) : null];
    const status = this.#call('gss_init_sec_context', credentials, contexts, ...request, null, output, null, null);
    return { context: contexts[0], token: this.#read(output), isComplete: (status & CONTINUE_NEEDED) === 0 };
  }

  /** Verifies a message of the server, and returns its content. */
  unwrap(context: Handle, message: Buffer): Buffer {
    const output: NativeBuffer = {};
    this.#call('gss_unwrap', context, toNative(message), output, null, null);
    return this.#read(output);
  }

  /** Signs a message for the server, without encrypting it. */
  wrap(context: Handle, content: Buffer): Buffer {
    const output: NativeBuffer = {};
    this.#call('gss_wrap', context, 0, 0, toNative(content), null, output);
    return this.#read(output);
  }

  /** Returns the major status of a call, and throws if it is an error. */
  #call(name: FunctionName, ...args: readonly unknown[]): number {
    const { major, minor } = this.#invoke(name, args);
    if (major < FIRST_ERROR_STATUS) return major;
    const text = minor === 0 ? this.#describe(major, MAJOR_STATUS) : this.#describe(minor, MINOR_STATUS);
    // The codes of Kerberos are signed.
    throw new GssapiError({ kind: 'gssapi', text, code: minor | 0 });
  }

  #invoke(name: FunctionName, args: readonly unknown[]): { readonly major: number; readonly minor: number } {
    const call = this.#library.func(`uint32_t ${name}(_Out_ uint32_t *, ${PARAMETERS[name]})`);
    const minor: [number] = [0];
    const major = call(minor, ...args) as number;
    return { major, minor: minor[0] };
  }

  #describe(status: number, type: number): string {
    const output: NativeBuffer = {};
    this.#invoke('gss_display_status', [status, type, null, [0], output]);
    return this.#read(output).toString() || `status ${status}`;
  }

  #read({ length = 0, value }: NativeBuffer): Buffer {
    if (length === 0) return Buffer.alloc(0);
    return Buffer.from(this.#koffi.decode(value, 'uint8_t', length) as Uint8Array);
  }
}

/**
 * Detects that the client uses TLS and the server does not, or the reverse. The errors alone do not show that. A TLS
 * port does not respond to a four-letter word, because it waits for more bytes. A plaintext port closes the connection
 * when it receives a TLS handshake.
 */
import { hasReason, ZkdError } from '../../errors.js';
import {
  TLS_ONLY,
  formatServer,
  hasMissedHost,
  NO_TLS,
  tlsProblemOf,
  type Address,
  type FourLetterProbe,
} from '../../zookeeper/index.js';

const PROBE_TIMEOUT_MS = 1500;
/** How long a diagnosis is valid. A server may switch to or from TLS while a command runs. */
const DIAGNOSIS_TTL_MS = 30_000;

interface Diagnosis {
  readonly isMismatch: Promise<boolean>;
  readonly expiresAt: number;
}

/**
 * Wraps a probe so that it detects a TLS mismatch. If a request fails at an address that has never responded, the probe
 * tries the other protocol once.
 */
export function withTlsDiagnosis(probe: FourLetterProbe): FourLetterProbe {
  const responsive = new Set<string>();
  const diagnoses = new Map<string, Diagnosis>();
  return async (address, word, options) => {
    const key = `${formatServer(address)} ${address.tls ? 'TLS' : 'plain'}`;
    const cachedDiagnosis = (): Promise<boolean> | undefined => {
      const diagnosis = diagnoses.get(key);
      return diagnosis && performance.now() < diagnosis.expiresAt ? diagnosis.isMismatch : undefined;
    };
    if (await cachedDiagnosis()) throw mismatchError(address);
    try {
      const response = await probe(address, word, options);
      responsive.add(key);
      return response;
    } catch (error) {
      if (isServerResponse(error)) responsive.add(key);
      // The program of a tunnel may not report that the server has closed the connection.
      const mayBeClosed = hasReason(error, 'closed') || (address.tunnel !== undefined && hasReason(error, 'silent'));
      const isSymptom = address.tls ? mayBeClosed : hasReason(error, 'silent');
      if (!isSymptom || hasMissedHost(error) || responsive.has(key)) throw error;
      if (!cachedDiagnosis()) {
        const isMismatch = speaksOtherProtocol(address, probe, options.signal);
        diagnoses.set(key, { isMismatch, expiresAt: performance.now() + DIAGNOSIS_TTL_MS });
      }
      const isMismatch = await cachedDiagnosis();
      options.signal?.throwIfAborted();
      throw isMismatch ? mismatchError(address) : error;
    }
  };
}

const isServerResponse = (error: unknown): boolean => hasReason(error, 'not-serving', 'not-whitelisted');

async function speaksOtherProtocol(address: Address, probe: FourLetterProbe, signal?: AbortSignal): Promise<boolean> {
  const other = { ...address, tls: address.tls ? undefined : {} };
  try {
    await probe(other, 'srvr', { timeoutMs: PROBE_TIMEOUT_MS, signal });
    return true;
  } catch (error) {
    // Only a server that speaks TLS can have a problem with a certificate.
    const problem = tlsProblemOf(error);
    return isServerResponse(error) || (problem !== undefined && problem !== NO_TLS);
  }
}

function mismatchError(address: Address): ZkdError {
  const server = formatServer(address);
  const tlsProblem = address.tls ? NO_TLS : `${TLS_ONLY}: use --tls-ca`;
  return new ZkdError('zookeeper-unavailable', `${server} ${tlsProblem}`, {
    details: { reason: 'tls-failed', address: server, tlsProblem },
  });
}

/**
 * Converts a PKCS12 store to PEM, because Node cannot read stores that have no key or that Java 8 wrote. This module is
 * loaded at first use.
 */
import forge from 'node-forge';
import { messageOf } from '../../errors.js';
import { logIgnoredError } from '../../runtime/ignore-error.js';

const { asn1, pem, pkcs12, pki } = forge;

/** Returns the certificates and keys as PEM, or undefined if the passphrase is wrong or the store is damaged. */
export function pkcs12ToPem(bytes: Buffer, passphrase: string): string | undefined {
  const block = (type: string, value: forge.asn1.Asn1): string =>
    pem.encode({ type, body: asn1.toDer(value).getBytes() });
  try {
    const { safeContents } = open(asn1.fromDer(bytes.toString('latin1')), passphrase);
    // The library decodes RSA only, and leaves other keys and their certificates as they are.
    const blocks = safeContents
      .flatMap(({ safeBags }) => safeBags)
      .map(({ type, cert, key, asn1: raw }) => {
        if (type === pki.oids['certBag']) return block('CERTIFICATE', cert ? pki.certificateToAsn1(cert) : raw);
        return key ? pki.privateKeyToPem(key) : block('PRIVATE KEY', raw);
      });
    return blocks.join('');
  } catch (error) {
    logIgnoredError('Another passphrase may open the store', error);
    return undefined;
  }
}

/**
 * Decrypts a store. Newer stores use the passphrase as UTF-16 for their checksum and as UTF-8 for their content, but
 * the library supports only one encoding at a time. So a non-ASCII passphrase is tried again without the checksum.
 */
function open(store: forge.asn1.Asn1, passphrase: string): forge.pkcs12.Pkcs12Pfx {
  try {
    return pkcs12.pkcs12FromAsn1(store, passphrase);
  } catch (error) {
    const bytes = forge.util.encodeUtf8(passphrase);
    if (bytes === passphrase || /MAC could not be verified/.test(messageOf(error))) throw error;
    return pkcs12.pkcs12FromAsn1({ ...store, value: store.value.slice(0, 2) }, bytes);
  }
}
